import { SUCCESS_OR_REDIRECT } from '@idunn/kernel';
import { FOR_DEVELOPMENT, FOR_OTHERS } from '../declared/files.ts';
import type { Stated } from '../declared/model.ts';
import { anyOf, evidence, type Facts, sources } from '../facts.ts';
import { declaredFact, type Wishes } from '../model.ts';

export const ACCEPTS_CONNECTIONS = {
  value: { kind: 'tcp' },
  guesses: [declaredFact('it is healthy while it accepts connections, in any protocol', 'you said --tcp')],
} as const;

type UsualHealth = { readonly path: string; readonly because: string };

/** The user's health path, else that of a deployment file, else the framework's. */
export function namedHealth({ health }: Wishes, declared: Stated<string> | null, usual?: UsualHealth) {
  if (health !== null) return { value: { path: health }, because: 'you said --health' };
  if (declared === null) return usual && { value: { path: usual.path }, because: usual.because };
  return { value: { path: declared.value, status: SUCCESS_OR_REDIRECT }, because: `${declared.where} names it` };
}

const LISTENS = anyOf(
  /\.listen\(|createServer\(|\bexpress\(|fastify\(|\bHono\(/,
  /HTTPServer\(|serve_forever|make_server\(|\bFlask\(|\bFastAPI\(|uvicorn|get_wsgi_application/,
  /ListenAndServe|\b(?:gin\.(?:Default|New)|echo\.New|fiber\.New)\(|HttpServer\.create|SpringApplication\.run/,
  /\bBun\.serve\(|\bserve\b[^}]*\}\s*from\s*["']bun["']|\bElysia\(/,
  /\baxum::serve|HttpServer::new|\bwarp::serve|TcpListener::bind|Server::http/,
);

const STARTS_PROCESSES = anyOf(
  /["'](?:node:)?(?:child_process|cluster)["']/,
  /^\s*(?:import|from)\s[^\n]*\b(?:subprocess|multiprocessing)\b/,
  /\bos\.(?:fork|system|popen|spawn\w*)\(|ProcessPoolExecutor/,
  /["']os\/exec["']/,
);

/** Python application servers. */
const SERVERS = /^(?:gunicorn|uvicorn|hypercorn|waitress|daphne)\b/m;

/** Where the sources show that the program listens. */
export const listens = (facts: Facts): string | null =>
  (evidence(sources(facts), LISTENS) ?? evidence(facts.texts, SERVERS))?.where ?? null;

/** Where the sources show that the program starts other processes. */
export const forks = (facts: Facts): string | null => evidence(sources(facts), STARTS_PROCESSES)?.where ?? null;

/** Django and Rails refuse requests for a host that their settings do not name. */
const HOSTS = /^\s*(?:ALLOWED_HOSTS\s*=\s*\[|config\.hosts\s*<<)\s*["']([a-z0-9][a-z0-9.-]*)["']/m;

/** The host name that probes must use, if the program's settings restrict hosts. */
export function guessHost(facts: Facts): { readonly host: string; readonly where: string } | null {
  const setting = evidence(
    sources(facts).filter(({ path }) => !FOR_DEVELOPMENT.test(path) && !FOR_OTHERS.test(path)),
    HOSTS,
  );
  return setting === null ? null : { host: setting.match[1] ?? '', where: setting.where };
}
