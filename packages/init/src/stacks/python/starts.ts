import { CHORES, evidence, type Facts, firstTracked, isTracked, type SourceText, sources } from '../../facts.ts';
import type { StartCandidate } from '../stack.ts';
import { installed } from './added.ts';
import { projectScripts } from './requirements.ts';

const ENTRIES = ['app.py', 'main.py', 'server.py', 'wsgi.py', 'run.py', '__main__.py', 'src/main.py', 'src/app.py'];
const OTHER_PROJECTS = ['Cargo.toml', 'go.mod', 'pom.xml', 'build.gradle', 'build.gradle.kts', 'Gemfile'];

/** Matches the assignment of an application, created by one of these calls, to a variable. */
const assignedFrom = (calls: string): RegExp =>
  new RegExp(`^(\\w+)(?:\\s*:\\s*\\w+)?\\s*=\\s*(?:\\w+[.(])?(?:${calls})\\(`, 'm');
const WSGI = assignedFrom('get_wsgi_application|Flask');
const ASGI = assignedFrom('get_asgi_application|FastAPI|Starlette|Quart|Litestar|FastHTML|ProtocolTypeRouter');
const BY_FACTORY = assignedFrom('(?:create|make|get)_app(?:lication)?');
const FACTORY = /^def (create_app)\(/m;
/** The files in which the frameworks' own commands look for the application. */
const USUAL = /(?:^|\/)(?:[wa]sgi|main|app|api)(?:\/__init__)?\.py$/;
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

/** The options that tell a server where to listen. Empty if `args` already has such an option. */
export function listening(program: string, args: readonly string[]): readonly string[] {
  const [, , , ...options] = SERVERS.find(([name]) => name === program.replace('fastapi', 'uvicorn')) ?? [];
  return args.some((word) => /^(?:-[bp]|--(?:bind|port|listen))/.test(word)) ? [] : options;
}

/** Whether the packages under src/ are imported by their own names. */
export const hasSourceRoot = (facts: Facts): boolean =>
  facts.tracked.some((path) => /^src\/.*\.py$/.test(path)) &&
  !isTracked(facts, 'src/__init__.py') &&
  evidence(sources(facts), /^\s*(?:from|import) src\b/m) === null;

function moduleName(facts: Facts, path: string): string {
  const module = path.replace(/(?:\/__init__)?\.py$/, '');
  return (hasSourceRoot(facts) ? module.replace(/^src\//, '') : module).replaceAll('/', '.');
}

/** Commands that run the repository's application under an installed server. */
export function served(facts: Facts): readonly StartCandidate[] {
  const packages = installed(facts);
  const code = ownCode(facts).toSorted((a, b) => Number(USUAL.test(b.path)) - Number(USUAL.test(a.path)));
  const kind = packages.includes('flask') ? WSGI : ASGI;
  return SERVERS.filter(([server]) => packages.includes(server)).flatMap(([server, serves, ...command]) => {
    const factory = server === 'gunicorn' && kind === WSGI ? evidence(code, FACTORY) : null;
    const app = evidence(code, serves) ?? (serves === kind ? evidence(code, BY_FACTORY) : null) ?? factory;
    if (app === null) return [];
    // A variable named `application` is preferred, because Channels or middleware may wrap Django's own object.
    const name = /^application\s*=/m.test(app.match.input) ? 'application' : app.match[1];
    const application = `${moduleName(facts, app.path)}:${name}${app === factory ? '()' : ''}`;
    const because = `${app.where} makes the application, and ${server} serves it`;
    return [{ argv: [...command, application], because, isSuspected: !USUAL.test(app.path) }];
  });
}

/** Start candidates: an application under its server, the project's one program, or a script that is run directly. */
export function pythonStarts(facts: Facts): readonly StartCandidate[] {
  const entry = firstTracked(facts, ENTRIES);
  // In a project of another language that installs no Python packages, a runnable script is only a maintainer's tool.
  const isStray = firstTracked(facts, OTHER_PROJECTS) !== null && installed(facts).length === 0;
  const main = isStray ? null : evidence(ownCode(facts), /^if __name__ == ["']__main__["']/m);
  const script = (path: string, because: string) => [{ argv: ['python3', path], because, isSuspected: true }];
  const programs = projectScripts(facts).map((name) => ({ argv: [name], because: '[project.scripts] names it' }));
  return [
    ...served(facts),
    ...(programs.length === 1 ? programs : []),
    ...(entry === null ? [] : script(entry, `${entry} is there`)),
    ...(main === null ? [] : script(main.path, `${main.where} runs itself`)),
  ];
}

const ownCode = (facts: Facts): readonly SourceText[] =>
  sources(facts).filter(({ path }) => /(?<!\bmanage)\.py$/.test(path) && !CHORES.test(path));
