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
  const setting = settingOf(settings, 'DEBUG');
  const isDeclared = declaredOf(facts).variables.some(({ name, value }) => value && name === variableOf(setting));
  if (setting === null || setting.value === 'False' || isDeclared) return { lines: [] };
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
  const [setting, variable] = [settingOf(settings, 'SECRET_KEY'), keyVariable(settings)];
  const name = variable ?? 'SECRET_KEY';
  const isFixed = setting !== null && variable === null && /^["'](?!django-insecure-)/.test(setting.value);
  const replaced = {
    what: `the SECRET_KEY in ${setting?.where} is public, so a random one replaces it`,
    remedy: 'If existing data is signed or encrypted with the old key, store that first with idunn secret set.',
  };
  // A setting that copies SECRET_KEY keeps the public value, because Idunn's module replaces the key only afterwards.
  const copy = variable === null ? evidence(settings.files, /[=:][ \t]*SECRET_KEY\b/) : null;
  return {
    lines: [`SECRET_KEY = os.environ['${name}']`],
    generatedSecrets: [name],
    doubts: [...(isFixed ? [replaced] : []), ...(copy === null ? [] : [publicKey(copy.where)])],
  };
}

export function allowedHosts(facts: Facts, settings: DjangoSettings, { domains = [] }: Wishes): Production {
  const setting = settingOf(settings, 'ALLOWED_HOSTS');
  const variable = variableOf(setting);
  const hosts = (setting?.value ?? '').replaceAll(
    /["'](?:\.?localhost|127\.0\.0\.1|\[::1\]|0\.0\.0\.0)["']|[\s[\](),]/g,
    '',
  );
  // Settings that name more than local hosts, and read no variable, keep their list.
  if (setting !== null && variable === null && hosts !== '') {
    const missing = hosts.includes('*') || !/^["']/.test(hosts) ? [] : domains.filter((name) => !hosts.includes(name));
    const remedy = 'Add it there and commit; Django answers 400 for other hosts.';
    const lines = ["ALLOWED_HOSTS = [*ALLOWED_HOSTS, 'localhost', '127.0.0.1']"];
    return { lines, doubts: missing.map((name) => ({ what: `${setting.where} does not name ${name}`, remedy })) };
  }

  const name = variable ?? 'ALLOWED_HOSTS';
  const anyHostDoubt: Doubt = {
    what: 'Django accepts any host name, and links in its emails trust the name that a client sends',
    remedy: `Publish it with idunn domain add NAME, or set ${name} with idunn env set.`,
  };
  // A value from the compose file may use any separator, so the list that the project's settings parsed from it is
  // kept. Idunn's own value uses commas. The local names are added for the health probes.
  const declared = deploymentOf(facts).server?.service?.environment.get(name);
  const parsed = declared?.text ? "*globals().get('ALLOWED_HOSTS', []), " : '';
  const value = settled(declared) || domains.join() || '*';
  return {
    lines: [`ALLOWED_HOSTS = [${parsed}*os.environ['${name}'].split(','), 'localhost', '127.0.0.1', '0.0.0.0']`],
    variables: [{ name, value, why: 'the host names that Django answers for' }],
    doubts: (declared?.text || value) === '*' ? [anyHostDoubt] : [],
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
  const setting = settingOf(settings, 'SECURE_SSL_REDIRECT');
  if (setting === null || setting.value === 'False') return { lines: [] };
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
