import { evidence, type Facts, firstTracked, isTracked, sources } from '../../facts.ts';
import type { StartCandidate } from '../stack.ts';
import { installed } from './added.ts';

const ENTRIES = ['app.py', 'main.py', 'server.py', 'wsgi.py', 'run.py', '__main__.py', 'src/main.py', 'src/app.py'];

/** Matches the assignment of an application, created by one of these calls, to a variable. */
const made = (calls: string): RegExp =>
  new RegExp(`^(\\w+)(?:\\s*:\\s*\\w+)?\\s*=\\s*(?:\\w+\\.)?(?:${calls})\\(`, 'm');
const WSGI = made('get_wsgi_application|Flask');
const ASGI = made('get_asgi_application|FastAPI|Starlette|Quart|Litestar');
const BY_FACTORY = made('(?:create|make|get)_app(?:lication)?');
const FACTORY = /^def (create_app)\(/m;
const BIND = ['--bind', '{host}:{port}'];
const HOST_AND_PORT = ['--host', '{host}', '--port', '{port}'];

/** Application servers: the package name, the kind of application that it serves, and its command. */
const SERVERS: readonly (readonly [name: string, serves: RegExp, ...command: string[]])[] = [
  ['gunicorn', WSGI, 'gunicorn', ...BIND],
  ['uvicorn', ASGI, 'uvicorn', ...HOST_AND_PORT],
  ['waitress', WSGI, 'waitress-serve', '--listen={host}:{port}'],
  ['daphne', ASGI, 'daphne', '--bind', '{host}', '--port', '{port}'],
  ['hypercorn', ASGI, 'hypercorn', ...BIND],
];

/** For a project whose settings or application cannot be found. */
const RUNSERVER: StartCandidate = {
  argv: ['python3', 'manage.py', 'runserver', '--noreload', '{port}'],
  because: 'manage.py is Django’s',
  doubts: [
    {
      what: 'runserver is Django’s server for development',
      remedy: 'Name a server for production: idunn init -- gunicorn --bind {host}:{port} PROJECT.wsgi.',
    },
  ],
};

/** Whether the packages under src/ are imported by their own names. */
export const hasSourceRoot = (facts: Facts): boolean =>
  facts.tracked.some((path) => /^src\/.*\.py$/.test(path)) &&
  !isTracked(facts, 'src/__init__.py') &&
  evidence(sources(facts), /^\s*(?:from|import) src\b/m) === null;

const fileOf = (where: string): string => where.replace(/:\d+$/, '');

function moduleOf(facts: Facts, where: string): string {
  const module = fileOf(where).replace(/(?:\/__init__)?\.py$/, '');
  return (hasSourceRoot(facts) ? module.replace(/^src\//, '') : module).replaceAll('/', '.');
}

/** Commands that run the repository's application under an installed server. */
export function served(facts: Facts): readonly StartCandidate[] {
  const packages = installed(facts);
  const code = sources(facts).filter(({ path }) => path.endsWith('.py'));
  const kind = packages.includes('flask') ? WSGI : ASGI;
  return SERVERS.filter(([server]) => packages.includes(server)).flatMap(([server, serves, ...command]) => {
    const factory = server === 'gunicorn' && kind === WSGI ? evidence(code, FACTORY) : null;
    const found = evidence(code, serves) ?? (serves === kind ? evidence(code, BY_FACTORY) : null) ?? factory;
    if (found === null) return [];
    const application = `${moduleOf(facts, found.where)}:${found.match[1]}${found === factory ? '()' : ''}`;
    return [
      { argv: [...command, application], because: `${found.where} makes the application, and ${server} serves it` },
    ];
  });
}

/** Start candidates: an application under its server, or a script that is run directly. */
export function pythonStarts(facts: Facts): readonly StartCandidate[] {
  const named = firstTracked(facts, ENTRIES);
  const scripts = sources(facts).filter(({ path }) => path.endsWith('.py') && path !== 'manage.py');
  const main = evidence(scripts, /^if __name__ == ["']__main__["']/m);
  return [
    ...served(facts),
    ...(isTracked(facts, 'manage.py') ? [RUNSERVER] : []),
    ...(named === null ? [] : [{ argv: ['python3', named], because: `${named} is there` }]),
    ...(main === null ? [] : [{ argv: ['python3', fileOf(main.where)], because: `${main.where} runs itself` }]),
  ];
}
