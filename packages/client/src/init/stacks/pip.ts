import { evidence, type Facts, firstTracked, isTracked, sources, textOf } from '../facts.ts';
import { pipSteps } from '../guess/pip-steps.ts';
import { needed } from '../guess/requirements.ts';
import type { Doubt } from '../model.ts';
import type { Stack, Start } from './stack.ts';

const ENTRIES = ['app.py', 'main.py', 'server.py', 'wsgi.py', 'run.py', '__main__.py', 'src/main.py', 'src/app.py'];

const WSGI = /^(\w+)\s*=\s*(?:get_wsgi_application|(?:\w+\.)?Flask)\(/m;
const ASGI = /^(\w+)\s*=\s*(?:get_asgi_application|(?:\w+\.)?(?:FastAPI|Starlette|Quart))\(/m;
/** Packages that serve an application, what each takes, and its command. */
const SERVERS: readonly (readonly [name: string, serves: RegExp, ...command: string[]])[] = [
  ['gunicorn', WSGI, 'gunicorn', '--bind', '{host}:{port}'],
  ['uvicorn', ASGI, 'uvicorn', '--host', '{host}', '--port', '{port}'],
  ['waitress', WSGI, 'waitress-serve', '--listen={host}:{port}'],
];

export const pip: Stack = {
  language: 'python',
  manifests: ['requirements.txt', 'pyproject.toml'],
  programs: ['python3'],
  isUsed: (facts) => isTracked(facts, 'requirements.txt'),
  nameOf: (facts) => /^name\s*=\s*["']([^"']+)["']/m.exec(textOf(facts, 'pyproject.toml') ?? '')?.[1] ?? '',
  starts,
  build: pipSteps,
};

/** An application under its server, or a file that is run. */
function starts(facts: Facts): readonly Start[] {
  const run = (argv: readonly string[], because: string, doubts: readonly Doubt[] = []) => [{ argv, because, doubts }];
  for (const [server, serves, ...command] of SERVERS) {
    const found = evidence(facts.texts, serves);
    if (found === null || !needed(facts).includes(server)) continue;
    const application = `${moduleOf(found.where)}:${found.match[1] ?? 'app'}`;
    return run([...command, application], `${found.where}, and ${server} is required`);
  }
  if (isTracked(facts, 'manage.py')) {
    return run(['python3', 'manage.py', 'runserver', '--noreload', '{port}'], 'manage.py is Django’s', [
      {
        what: 'runserver is Django’s server for development',
        remedy: 'Add gunicorn to requirements.txt and run idunn init again.',
      },
    ]);
  }
  const named = firstTracked(facts, ENTRIES);
  if (named !== null) return run(['python3', named], `${named} is there`);
  const scripts = sources(facts).filter(({ path }) => path.endsWith('.py'));
  const main = evidence(scripts, /^if __name__ == ["']__main__["']/m);
  return main === null ? [] : run(['python3', fileOf(main.where)], `${main.where} runs itself`);
}

const fileOf = (where: string): string => where.replace(/:\d+$/, '');
const moduleOf = (where: string): string => fileOf(where).replace(/\.py$/, '').replaceAll('/', '.');
