import { publicKey } from '../../asked.ts';
import { settled } from '../../compose/interpolate.ts';
import { declaredOf, deploymentOf } from '../../declared/index.ts';
import { evidence, type Facts } from '../../facts.ts';
import { type Doubt, declaredFact, type Wishes } from '../../model.ts';
import { type FrameworkSettings } from '../framework.ts';
import { type DjangoSettings, settingOf, valuesAfter, variableOf } from './settings.ts';

/** What production needs in addition to the project's settings. */
export interface Production extends Pick<FrameworkSettings, 'variables' | 'generatedSecrets' | 'guesses' | 'doubts'> {
  /** Lines of Python that follow the import of the project's settings. */
  readonly lines: readonly string[];
}

export function debug(facts: Facts, settings: DjangoSettings): Production {
  const found = settingOf(settings, 'DEBUG');
  const isDeclared = declaredOf(facts).variables.some(({ name, value }) => value && name === variableOf(found));
  if (found === null || found.value === 'False' || isDeclared) return { lines: [] };
  const because = 'the step "settings" sees to that, since its error pages show code and settings to everybody';
  return { lines: ['DEBUG = False'], guesses: [declaredFact('DEBUG is off', because)] };
}

/** The variable that the settings take their key from. */
export const keyVariable = ({ files }: DjangoSettings): string | null =>
  valuesAfter(files, /^[ \t]*SECRET_KEY[ \t]*(?::[^=\n]+)?=\s*/gm)
    .flatMap((one) => variableOf(one) ?? [])
    .at(-1) ?? null;

/**
 * Takes the key from a generated secret. A key in the repository is public, and a new key at each start would end all
 * sessions.
 */
export function secretKey(settings: DjangoSettings): Production {
  const [found, read] = [settingOf(settings, 'SECRET_KEY'), keyVariable(settings)];
  const name = read ?? 'SECRET_KEY';
  const isFixed = found !== null && read === null && /^["'](?!django-insecure-)/.test(found.value);
  const replaced = {
    what: `the SECRET_KEY in ${found?.where} is public, so a random one replaces it`,
    remedy: 'If existing data is signed or encrypted with the old key, store that first with idunn secret set.',
  };
  // A setting that copies SECRET_KEY keeps the public value, because Idunn's module replaces the key only afterwards.
  const copy = read === null ? evidence(settings.files, /[=:][ \t]*SECRET_KEY\b/) : null;
  return {
    lines: [`SECRET_KEY = os.environ['${name}']`],
    generatedSecrets: [name],
    doubts: [...(isFixed ? [replaced] : []), ...(copy === null ? [] : [publicKey(copy.where)])],
  };
}

export function allowedHosts(facts: Facts, settings: DjangoSettings, { domains = [] }: Wishes): Production {
  const found = settingOf(settings, 'ALLOWED_HOSTS');
  const read = variableOf(found);
  const own = (found?.value ?? '').replaceAll(
    /["'](?:\.?localhost|127\.0\.0\.1|\[::1\]|0\.0\.0\.0)["']|[\s[\](),]/g,
    '',
  );
  if (found !== null && read === null && own !== '') {
    const missing = own.includes('*') || !/^["']/.test(own) ? [] : domains.filter((name) => !own.includes(name));
    const remedy = 'Add it there and commit; Django answers 400 for other hosts.';
    const lines = ["ALLOWED_HOSTS = [*ALLOWED_HOSTS, 'localhost', '127.0.0.1']"];
    return { lines, doubts: missing.map((name) => ({ what: `${found.where} does not name ${name}`, remedy })) };
  }
  const name = read ?? 'ALLOWED_HOSTS';
  const any: Doubt = {
    what: 'Django accepts any host name, and links in its emails trust the name that a client sends',
    remedy: `Publish it with idunn domain add NAME, or set ${name} with idunn env set.`,
  };
  // A declared value uses the project's separator, so the list that the project parsed from it is kept. Idunn's own
  // value uses commas. The local names are added for the health probes.
  const declared = deploymentOf(facts).server?.service?.environment.get(name);
  const parsed = declared?.text ? "*globals().get('ALLOWED_HOSTS', []), " : '';
  const value = settled(declared) || domains.join() || '*';
  return {
    lines: [`ALLOWED_HOSTS = [${parsed}*os.environ['${name}'].split(','), 'localhost', '127.0.0.1', '0.0.0.0']`],
    variables: [{ name, value, why: 'the host names that Django answers for' }],
    doubts: (declared?.text || value) === '*' ? [any] : [],
  };
}

/** Without DEBUG, Django serves no static files. WhiteNoise serves what collectstatic has gathered. */
export function staticFiles(settings: DjangoSettings, isCollected: boolean): Production {
  const root = isCollected ? [] : ["STATIC_ROOT = os.path.join(os.path.dirname(__file__), 'collected-static')"];
  if (settings.files.some(({ text }) => text.includes('WhiteNoiseMiddleware'))) return { lines: root };
  return {
    lines: [...root, "MIDDLEWARE = [*MIDDLEWARE[:1], 'whitenoise.middleware.WhiteNoiseMiddleware', *MIDDLEWARE[1:]]"],
    guesses: [declaredFact('WhiteNoise serves the static files', 'Django serves none in production')],
  };
}

/** Probes speak plain HTTP to the program, so Django must not redirect them. */
export function redirects(settings: DjangoSettings, healthPath: string): Production {
  const found = settingOf(settings, 'SECURE_SSL_REDIRECT');
  if (found === null || found.value === 'False') return { lines: [] };
  return {
    lines: [`SECURE_REDIRECT_EXEMPT = [*globals().get('SECURE_REDIRECT_EXEMPT', []), '^${healthPath.slice(1)}$']`],
  };
}

export function uploads({ texts }: Facts): Production {
  const file = texts.find(({ text }) => /^[^#\n]*\bstatic\(\s*settings\.MEDIA_URL/m.test(text));
  if (file === undefined) return { lines: [] };
  const what = `${file.path} serves uploads with static(), which does nothing while DEBUG is off`;
  return { lines: [], doubts: [{ what, remedy: 'Serve them by a view, such as django.views.static.serve.' }] };
}
