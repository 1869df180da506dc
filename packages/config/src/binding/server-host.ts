const SERVER_URL =
  /^(?:jdbc:)?(?:postgres|mysql|mariadb|redis|valkey|mongodb|amqp|nats|smtp|memcache)[\w+]*:\/\/(?:[^/@]*@)?([^/:?]*)/;
const SERVER_HOST =
  /(?:^|_)(?:DB|DATABASE|PG|POSTGRES|MYSQL|MARIADB|REDIS|MONGO|MONGODB|SMTP|E?MAIL)_?(?:HOST|HOSTNAME|SERVER)$/;

/** The host of the database, queue or mail server that a variable names, if it names one. */
export const serverHostOf = (name: string, value: string): string | undefined =>
  SERVER_URL.exec(value)?.[1] ?? (SERVER_HOST.test(name) ? value.replace(/:\d+$/, '') : undefined);
