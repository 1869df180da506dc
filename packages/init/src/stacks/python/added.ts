import { evidence, type Facts, isTracked, sources } from '../../facts.ts';
import { imageInstalls, needed } from './requirements.ts';

const SERVERS = ['gunicorn', 'uvicorn', 'waitress', 'daphne', 'hypercorn'];
/** `init` knows no command for these, so they count only if a Procfile starts the program. */
const OTHER_SERVERS = ['granian'];
/**
 * Packages that a Dockerfile often installs beside the project's own. Only known names match, because any other word
 * may be an option's value.
 */
const IMAGE_PACKAGES =
  /(?<=\s["']?)(gunicorn|uvicorn|gevent|eventlet|psycopg2-binary|pymysql|redis)(\[[\w,]+\])?(==[\d.]+)?(?![\w./-])/g;

/** A package that a new project needs for production but does not list. */
export interface Added {
  readonly name: string;
  readonly requirement: string;
}

const pinned = (name: string, version: string): Added => ({ name, requirement: `${name}==${version}` });

/** The packages that the build installs in addition to the project's own. */
export function addedPackages(facts: Facts): readonly Added[] {
  const listed = needed(facts);
  // If the project already lists a package, only the extras that the Dockerfile asks for are added.
  const declared = [...imageInstalls(facts).toLowerCase().matchAll(IMAGE_PACKAGES)]
    .filter(([, name = '', extras]) => extras !== undefined || !listed.includes(name))
    .map(([whole, name = '', extras]) => ({ name, requirement: listed.includes(name) ? `${name}${extras}` : whole }));
  return [...declared, ...frameworkPackages(facts, [...listed, ...declared.map(({ name }) => name)])];
}

/** The packages that a FastAPI, Flask or Django app usually needs in production, and that `listed` lacks. */
function frameworkPackages(facts: Facts, listed: readonly string[]): readonly Added[] {
  const hasServer = [...SERVERS, ...(isTracked(facts, 'Procfile') ? OTHER_SERVERS : [])].some((name) =>
    listed.includes(name),
  );
  const code = sources(facts);
  if (listed.includes('fastapi'))
    return listed.some((name) => /^(?:uvicorn|hypercorn|daphne|granian)$/.test(name))
      ? []
      : [pinned('uvicorn', '0.34.0')];
  const gunicorn = hasServer ? [] : [pinned('gunicorn', '23.0.0')];
  if (!isTracked(facts, 'manage.py') || evidence(code, /DJANGO_SETTINGS_MODULE|django\.core\.wsgi/) === null)
    return listed.includes('flask') && evidence(code, /socketio\.run\(/) === null ? gunicorn : [];
  // startproject writes no requirements, but it notes its version in the settings.
  const version = evidence(code, /startproject' using Django (\d+\.\d+(?:\.\d+)?)/)?.match[1];
  const servesFiles = !listed.includes('whitenoise') && evidence(code, /django\.contrib\.staticfiles/) !== null;
  return [
    ...(listed.length === 0 && version !== undefined ? [pinned('django', version)] : []),
    ...gunicorn,
    ...(servesFiles ? [pinned('whitenoise', '6.7.0')] : []),
  ];
}

/** The names of all packages that the build installs. */
export const installed = (facts: Facts): readonly string[] => [
  ...needed(facts).flatMap((name) => (name === 'uvicorn-worker' ? [name, 'gunicorn'] : name)),
  ...addedPackages(facts).map(({ name }) => name),
];
