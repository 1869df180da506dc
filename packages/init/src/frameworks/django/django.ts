import { posix } from 'node:path';
import { publicKey } from '../../asked.ts';
import { evidence, type Facts, isTracked } from '../../facts.ts';
import { declaredFact, type Variable, type Wishes } from '../../model.ts';
import { isLoginOf } from '../../postgres/database.ts';
import { BUILD_URL } from '../../postgres/logins.ts';
import { served } from '../../stacks/python/starts.ts';
import { buildStep } from '../../stacks/stack.ts';
import type { Framework, FrameworkSettings } from '../framework.ts';
import { djangoDatabase } from './postgres.ts';
import {
  allowedHosts,
  debug,
  keyVariable,
  type Production,
  redirects,
  secretKey,
  staticFiles,
  uploads,
} from './production.ts';
import { type DjangoSettings, djangoSettings, NAME_SETTINGS, pathOf, settingOf } from './settings.ts';
import { djangoState } from './state.ts';

/** The Python module with the settings for production. A build step writes it, so the repository needs no change. */
const MODULE = 'idunn_settings';
const WRITE_MODULE = `import sys; open('${MODULE}.py', 'w').write('\\n'.join(sys.argv[1:]))`;
const MIGRATE = { argv: ['python3', 'manage.py', 'migrate', '--noinput'], because: 'Django has migrations' };
const MAKE_DIRS = 'import os, sys; [os.makedirs(path, exist_ok=True) for path in sys.argv[1:]]';
/** A variable that the settings read without a default. */
const REQUIRED = /\benviron\[["'](\w+)["']\](?!\s*=[^=])|\b(?:env(?:\.\w+)?|config)\(\s*["']([A-Z]\w*)["']\s*\)/g;

export const django: Framework = {
  name: 'Django',
  language: 'python',
  reads: NAME_SETTINGS,
  detect: (facts) =>
    isTracked(facts, 'manage.py') && djangoSettings(facts) !== null ? 'manage.py and its settings are there' : null,
  starts: (facts) =>
    served(facts).map((start) =>
      // Gunicorn gets two workers, so that one slow request does not stall all others. --preload is not used, because
      // the workers would then lack the threads that the app starts.
      'argv' in start && start.argv[0] === 'gunicorn'
        ? { ...start, argv: ['WEB_CONCURRENCY=2', ...start.argv] }
        : start,
    ),
  settings(facts, wishes) {
    const settings = djangoSettings(facts);
    if (settings === null || wishes.asItIs === true) return {};
    return wishes.builder === 'dockerfile' ? inImage(facts, settings, wishes) : forProduction(facts, settings, wishes);
  },
};

/** An image uses the project's settings unchanged, so they are read only for warnings and the database's login. */
function inImage(facts: Facts, settings: DjangoSettings, wishes: Wishes): FrameworkSettings {
  const postgres = djangoDatabase(facts, settings, wishes);
  const { migrates, ...state } = djangoState(facts, settings, postgres !== null);
  const [debugs, key, name] = [settingOf(settings, 'DEBUG'), settingOf(settings, 'SECRET_KEY'), keyVariable(settings)];
  const debugDoubt = {
    what: `${debugs?.where} turns DEBUG on, and its error pages show code and settings to everybody`,
    remedy: 'Turn it off and commit, or use --builder stack, which adds settings for production.',
    isUnsafe: true,
  } as const;
  return {
    ...state,
    generatedSecrets: name === null ? [] : [name],
    ...(migrates || wishes.hasServer ? { releaseCommand: MIGRATE } : {}),
    postgres,
    knowsState: migrates || state.stores.length + state.doubts.length > 0,
    doubts: [
      ...(debugs?.value === 'True' ? [debugDoubt] : []),
      ...(key !== null && name === null && /^["']/.test(key.value) ? [publicKey(key.where)] : []),
    ],
  };
}

function forProduction(facts: Facts, settings: DjangoSettings, wishes: Wishes): FrameworkSettings {
  const postgres = djangoDatabase(facts, settings, wishes);
  const { migrates, ...state } = djangoState(facts, settings, postgres !== null);
  const health = healthOf(facts, settings);
  const hasStatic = settings.files.some(({ text }) => text.includes('django.contrib.staticfiles'));
  const root = settingOf(settings, 'STATIC_ROOT');
  // collectstatic is skipped if its output is committed. The sources of those files may not be built here, so
  // collecting again would lose files.
  const isCollected = root !== null && isTracked(facts, `${pathOf(settings, root)}/staticfiles.json`);

  const parts: Production[] = [
    { lines: postgres?.lines ?? [] },
    debug(facts, settings),
    secretKey(settings),
    allowedHosts(facts, settings, wishes),
    redirects(settings, wishes.health ?? health?.path ?? '/'),
    uploads(facts),
    ...(hasStatic ? [staticFiles(settings, isCollected)] : []),
  ];
  const lines = ['import os', `from ${settings.module} import *`, ...parts.flatMap((one) => one.lines)];
  const generatedSecrets = parts.flatMap((one) => one.generatedSecrets ?? []);
  const variables: Variable[] = [
    { name: 'DJANGO_SETTINGS_MODULE', value: MODULE, why: 'the settings that the step "settings" writes' },
    ...parts.flatMap((one) => one.variables ?? []),
    ...state.variables,
  ];

  const provided = [...generatedSecrets, ...[...variables, ...(postgres?.variables ?? [])].map(({ name }) => name)];
  const url = (name: string): string => (isLoginOf(postgres, name) ? BUILD_URL : 'sqlite://');
  const text = settings.files.map((file) => file.text).join('\n');
  // A variable that the settings test with `in` gets no placeholder, because any value would turn its feature on.
  const required = [...text.matchAll(REQUIRED)]
    .map(([, a, b]) => a ?? b ?? '')
    .filter((name) => !new RegExp(`["']${name}["'] in `).test(text));

  // collectstatic loads the project, which may open its databases. So their folders must exist in the build.
  const folders = new Set(
    state.stores.flatMap(({ kind, mount = '.' }) => (kind === 'sqlite' ? posix.dirname(mount) : [])),
  );
  const missing = [...folders].filter(
    (one) => one !== '.' && !facts.tracked.some((path) => path.startsWith(`${one}/`)),
  );
  const make = missing.length === 0 ? [] : [buildStep('directories', ['python3', '-c', MAKE_DIRS, ...missing])];
  const collect = buildStep('assets', ['python3', 'manage.py', 'collectstatic', '--noinput']);

  const because = `it imports ${settings.module}, so the repository needs no change`;
  return {
    variables,
    generatedSecrets,
    // These values are placeholders: collectstatic loads the settings, but uses none of them.
    buildVariables: {
      ...Object.fromEntries([...provided, ...required].map((name) => [name, name.endsWith('_URL') ? url(name) : '0'])),
      DJANGO_SETTINGS_MODULE: MODULE,
    },
    steps: [
      buildStep('settings', ['python3', '-c', WRITE_MODULE, ...lines]),
      ...(hasStatic && !isCollected ? [...make, collect] : []),
    ],
    ...(health === null ? {} : { health }),
    ...(migrates || wishes.hasServer ? { releaseCommand: MIGRATE } : {}),
    stores: state.stores,
    asked: state.asked,
    postgres,
    knowsState: migrates || state.stores.length + state.doubts.length > 0,
    guesses: [
      declaredFact('the step "settings" writes a module of settings for production', because),
      ...parts.flatMap((one) => one.guesses ?? []),
      ...state.guesses,
    ],
    doubts: [...parts.flatMap((one) => one.doubts ?? []), ...state.doubts],
  };
}

/** Uses the admin site's login page as the health path, unless the URLs have a language prefix. */
function healthOf(facts: Facts, settings: DjangoSettings): { readonly path: string; readonly because: string } | null {
  const file = `${settingOf(settings, 'ROOT_URLCONF')?.value.slice(1, -1).replaceAll('.', '/')}.py`;
  const urls = facts.texts.filter(({ path, text }) => path === file && !text.includes('i18n_patterns'));
  const admin = evidence(urls, /^[^#\n]*\bpath\(\s*["']([\w/-]*)["'],\s*admin\.site\.urls/m);
  return admin && { path: `/${admin.match[1]}login/`, because: `${admin.where} adds the admin site` };
}
