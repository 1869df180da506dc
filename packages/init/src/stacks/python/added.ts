import { evidence, type Facts, isTracked, sources } from '../../facts.ts';
import { imageInstalls, needed } from './requirements.ts';

const SERVERS = ['gunicorn', 'uvicorn', 'waitress', 'daphne', 'hypercorn'];
/** `init` knows no command for these, so they count only if a Procfile starts the program. */
const OTHER_SERVERS = ['granian'];
/**
 * Packages that a Dockerfile often installs beside the project's own. Only known names match, because any other word
 * may be an option's value.
 */
const OF_IMAGES =
  /(?<=\s["']?)(gunicorn|uvicorn|gevent|eventlet|psycopg2-binary|pymysql|redis)(\[[\w,]+\])?(==[\d.]+)?(?![\w./-])/g;

/** A package that a new project needs for production but does not list. */
export interface Added {
  readonly name: string;
  readonly requirement: string;
}

const added = (name: string, version: string): Added => ({ name, requirement: `${name}==${version}` });

/** The packages that the build installs in addition to the project's own. */
export function addedPackages(facts: Facts): readonly Added[] {
  const own = needed(facts);
  // If the project already lists a package, only the extras that the Dockerfile asks for are added.
  const declared = [...imageInstalls(facts).toLowerCase().matchAll(OF_IMAGES)]
    .filter(([, name = '', extras]) => extras !== undefined || !own.includes(name))
    .map(([whole, name = '', extras]) => ({ name, requirement: own.includes(name) ? `${name}${extras}` : whole }));
  return [...declared, ...usualFor(facts, [...own, ...declared.map(({ name }) => name)])];
}

function usualFor(facts: Facts, own: readonly string[]): readonly Added[] {
  const hasServer = [...SERVERS, ...(isTracked(facts, 'Procfile') ? OTHER_SERVERS : [])].some((name) =>
    own.includes(name),
  );
  const code = sources(facts);
  if (own.includes('fastapi'))
    return own.some((name) => /^(?:uvicorn|hypercorn|daphne|granian)$/.test(name)) ? [] : [added('uvicorn', '0.34.0')];
  const gunicorn = hasServer ? [] : [added('gunicorn', '23.0.0')];
  if (!isTracked(facts, 'manage.py') || evidence(code, /DJANGO_SETTINGS_MODULE|django\.core\.wsgi/) === null)
    return own.includes('flask') && evidence(code, /socketio\.run\(/) === null ? gunicorn : [];
  // startproject writes no requirements, but it notes its version in the settings.
  const version = evidence(code, /startproject' using Django (\d+\.\d+(?:\.\d+)?)/)?.match[1];
  const servesFiles = !own.includes('whitenoise') && evidence(code, /django\.contrib\.staticfiles/) !== null;
  return [
    ...(own.length === 0 && version !== undefined ? [added('django', version)] : []),
    ...gunicorn,
    ...(servesFiles ? [added('whitenoise', '6.7.0')] : []),
  ];
}

/** The names of all packages that the build installs. */
export const installed = (facts: Facts): readonly string[] => [
  ...needed(facts).flatMap((name) => (name === 'uvicorn-worker' ? [name, 'gunicorn'] : name)),
  ...addedPackages(facts).map(({ name }) => name),
];
