import { SERVER_KINDS, SERVERS } from '@idunn/kernel/server-kinds';

const SCHEMES = [...SERVER_KINDS, 'mongodb', 'amqp', 'nats', 'smtp', 'memcache'].join('|');
const SERVER_URL = new RegExp(String.raw`^(?:jdbc:)?(?:${SCHEMES})[\w+]*://(?:[^/@]*@)?([^/:?]*)`);

const PREFIXES = SERVER_KINDS.map((kind) => SERVERS[kind].variablePrefixes).join('|');
const SERVER_HOST = new RegExp(
  `(?:^|_)(?:DB|DATABASE|${PREFIXES}|MONGO|MONGODB|SMTP|E?MAIL)_?(?:HOST|HOSTNAME|SERVER)$`,
);

/** The host of the database, queue or mail server that a variable names, if it names one. */
export const serverHostOf = (name: string, value: string): string | undefined =>
  SERVER_URL.exec(value)?.[1] ?? (SERVER_HOST.test(name) ? value.replace(/:\d+$/, '') : undefined);
