import type { Facts } from '../../facts.ts';
import { type Doubt, declaredFact, type Guess, type Variable, type Wishes } from '../../model.ts';
import { type DjangoSettings, settingOf, variableOf } from './settings.ts';

/** What production needs in addition to the project's settings. */
export interface Production {
  /** Lines of Python that follow the import of the project's settings. */
  readonly lines: readonly string[];
  readonly variables?: readonly Variable[];
  readonly generatedSecrets?: readonly string[];
  readonly guesses?: readonly Guess[];
  readonly doubts?: readonly Doubt[];
}

export function debug(settings: DjangoSettings): Production {
  const found = settingOf(settings, 'DEBUG');
  if (found === null || found.value === 'False') return { lines: [] };
  const because = `${found.where} may turn it on, and its error pages show code and settings to everybody`;
  return { lines: ['DEBUG = False'], guesses: [declaredFact('DEBUG is off', because)] };
}

export function secretKey(settings: DjangoSettings): Production {
  const found = settingOf(settings, 'SECRET_KEY');
  const name = variableOf(found);
  if (name !== null) return { lines: [], generatedSecrets: [name] };
  // A key generated at each start would end all sessions on every deployment.
  if (found === null || /^["']django-insecure-|^(?:get_random_secret_key|secrets\.token_\w+)\(/.test(found.value))
    return { lines: ["SECRET_KEY = os.environ['SECRET_KEY']"], generatedSecrets: ['SECRET_KEY'] };
  if (!/^["']/.test(found.value)) return { lines: [] };
  // Do not replace the key, because existing data may be signed or encrypted with it.
  const what = `${found.where} holds the SECRET_KEY, so whoever reads the repository can forge sessions`;
  return { lines: [], doubts: [{ what, remedy: 'Read it from os.environ["SECRET_KEY"], and run idunn init again.' }] };
}

export function allowedHosts(settings: DjangoSettings, { domains = [] }: Wishes): Production {
  const found = settingOf(settings, 'ALLOWED_HOSTS');
  const read = variableOf(found);
  const own = (found?.value ?? '').replaceAll(
    /["'](?:\.?localhost|127\.0\.0\.1|\[::1\]|0\.0\.0\.0)["']|[\s[\](),]/g,
    '',
  );
  if (found !== null && read === null && own !== '') {
    const missing = own.includes('*') ? [] : domains.filter((name) => !own.includes(name));
    const remedy = 'Add it there and commit; Django answers 400 for other hosts.';
    return { lines: [], doubts: missing.map((name) => ({ what: `${found.where} does not name ${name}`, remedy })) };
  }
  const name = read ?? 'ALLOWED_HOSTS';
  const any: Doubt = {
    what: 'Django accepts any host name, and links in its emails trust the name that a client sends',
    remedy: `Before you publish it, run idunn init with --domain, or set ${name} with idunn env set.`,
  };
  return {
    // Set this even if the project reads the variable, because it may expect another separator. Probes use local names.
    lines: [`ALLOWED_HOSTS = [*os.environ['${name}'].split(','), 'localhost', '127.0.0.1', '0.0.0.0']`],
    variables: [{ name, value: domains.join() || '*', why: 'the host names that Django answers for' }],
    doubts: domains.length === 0 ? [any] : [],
  };
}

/** Without DEBUG, Django serves no static files. WhiteNoise serves what collectstatic has gathered. */
export function staticFiles(settings: DjangoSettings): Production {
  const root = "STATIC_ROOT = os.path.join(os.path.dirname(__file__), 'collected-static')";
  if (settings.files.some(({ text }) => text.includes('WhiteNoiseMiddleware'))) return { lines: [root] };
  return {
    lines: [root, "MIDDLEWARE = [*MIDDLEWARE[:1], 'whitenoise.middleware.WhiteNoiseMiddleware', *MIDDLEWARE[1:]]"],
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
