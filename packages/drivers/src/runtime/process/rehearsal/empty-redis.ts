// Many apps do not start without Redis. With the real one, a rehearsal would take the live app's jobs from its queues.
import { existsSync } from 'node:fs';

type Variables = Readonly<Record<string, string>>;

const SERVERS = ['/usr/bin', '/usr/local/bin'].flatMap((bin) => [`${bin}/redis-server`, `${bin}/valkey-server`]);
const [HOST, PORT] = ['127.0.0.1', '6379'];
/** A loopback address on which it does not listen. */
export const NO_REDIS = '127.0.0.63';

/**
 * For a sandbox with a network of its own: the words that start an empty Redis before a command, and the variables that
 * lead the app to it. `null` if no variable names a Redis, or if this machine has no such program.
 */
export function emptyRedis(environment: Variables, asUser: readonly string[], host = HOST) {
  const parts: Variables = { URL: `redis://${host}:${PORT}`, HOST: host, PORT, PASSWORD: '' };
  const moved = Object.entries(environment).flatMap(([name, value]) => {
    const url = /^rediss?:\/\/[^/]*(\/\d+)?/.exec(value);
    const part = url ? 'URL' : /(?:REDIS|VALKEY)_(URL|HOST|PORT|PASSWORD)$/.exec(name)?.[1];
    return part === undefined || value === '' ? [] : [[name, `${parts[part]}${url?.[1] ?? ''}`] as const];
  });
  const server = moved.length === 0 ? undefined : SERVERS.find((path) => existsSync(path));
  if (server === undefined) return null;
  const start = [...asUser, server, '--bind', HOST, '--port', PORT, '--save', '', '--dir', '/dev'];
  // The pipe ends when the server is ready, or has failed.
  const script = `(${start.map(quoted).join(' ')} &) | /bin/grep -qi 'ready to accept'; exec "$@"`;
  const words = ['/bin/sh', '-c', script, 'sh'] as const;
  return { words, environment: { ...environment, ...Object.fromEntries(moved) } };
}

const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
