// Stand-ins for images of Docker Hub, made of this machine's programs. Each has busybox as its shell and tools.
import { existsSync, globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DOCKER_TOOLS } from '../../../../scripts/lib/docker-tools.mjs';
import type { LayerSource } from './layers.ts';

export interface Image {
  readonly layers: readonly LayerSource[];
  readonly config: object;
}

const NODE_MODULES = join(import.meta.dirname, '../../../../node_modules');
const NGINX = '/usr/sbin/nginx';
const REDIS = { server: '/usr/bin/redis-server', cli: '/usr/bin/redis-cli' };
const POSTGRES_PLACES = [process.env['IDUNN_TEST_POSTGRES'] ?? [], '/var/cache/idunn-tests/postgres'].flat();
const MYSQL_PLACE = process.env['IDUNN_TEST_MYSQL'] ?? '/var/cache/idunn-tests/mysql';
const PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/bin';

const BUSYBOX: LayerSource = {
  copies: { '/bin/busybox': join(DOCKER_TOOLS.engine, 'usr/bin/busybox') },
  texts: {
    '/etc/passwd': 'root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n',
    '/etc/group': 'root:x:0:\npostgres:x:999:\nnogroup:x:65534:\n',
  },
  script: `for name in $(bin/busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done
    mkdir -m 1777 tmp; mkdir -p root run var`,
};

const NGINX_CONF = `user nobody nogroup;
error_log stderr;
events {}
http {
  access_log off;
  include /etc/nginx/conf.d/*.conf;
}
`;

/** Like the official image's: it makes the cluster and runs the init scripts only if the directory is empty. */
const POSTGRES_ENTRYPOINT = `#!/bin/sh
set -e
if [ "$(id -u)" = 0 ]; then
  [ -z "$POSTGRES_PASSWORD_FILE" ] || export POSTGRES_PASSWORD="$(cat "$POSTGRES_PASSWORD_FILE")"
  mkdir -p "$PGDATA"
  chown -R postgres:postgres "$PGDATA"
  chmod 700 "$PGDATA"
  exec start-stop-daemon --start --chuid postgres:postgres --pidfile /none --exec "$0" -- "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  export PGUSER="\${POSTGRES_USER:-postgres}"
  database="\${POSTGRES_DB:-$PGUSER}"
  echo "\${POSTGRES_PASSWORD:?is not set}" > /tmp/password
  initdb --username "$PGUSER" --pwfile /tmp/password --auth-local trust --no-sync
  rm /tmp/password
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
  pg_ctl --wait --options "-c listen_addresses=''" start
  [ "$database" = postgres ] || psql --dbname postgres --command "CREATE DATABASE \\"$database\\""
  for file in /docker-entrypoint-initdb.d/*.sql; do
    [ ! -e "$file" ] || psql --dbname "$database" --set ON_ERROR_STOP=1 --file "$file"
  done
  pg_ctl --wait stop
fi
exec "$@"
`;

/** Like the official image's: a server without a port makes the logins and runs the init scripts, once. */
const MYSQL_ENTRYPOINT = `#!/bin/sh
set -e
if [ "$(id -u)" = 0 ]; then
  chown -R mysql /var/lib/mysql
  exec start-stop-daemon --start --chuid mysql --pidfile /none --exec "$0" -- "$@"
fi
if [ ! -d /var/lib/mysql/mysql ]; then
  : "\${MYSQL_ROOT_PASSWORD:?is not set}"
  "$@" --initialize-insecure
  "$@" --daemonize --skip-networking
  mysql -uroot -e "ALTER USER root@localhost IDENTIFIED BY '$MYSQL_ROOT_PASSWORD'"
  sql() { MYSQL_PWD="$MYSQL_ROOT_PASSWORD" mysql -uroot "$@"; }
  [ -z "$MYSQL_DATABASE" ] || sql -e "CREATE DATABASE $MYSQL_DATABASE"
  [ -z "$MYSQL_USER" ] || sql -e "CREATE USER '$MYSQL_USER' IDENTIFIED BY '$MYSQL_PASSWORD';
    GRANT ALL ON $MYSQL_DATABASE.* TO '$MYSQL_USER'"
  for file in /docker-entrypoint-initdb.d/*.sql; do
    [ ! -e "$file" ] || sql $MYSQL_DATABASE < "$file"
  done
  MYSQL_PWD="$MYSQL_ROOT_PASSWORD" mysqladmin -uroot shutdown
fi
ln -sf /var/run/mysqld/mysqld.sock /var/lib/mysql/mysql.sock
exec "$@"
`;

/** Like the official images': only the server gives up root, and it answers other containers without a password. */
const REDIS_ENTRYPOINT = `#!/bin/sh
set -e
case $1 in *-server) ;; *) exec "$@" ;; esac
if [ "$(id -u)" = 0 ]; then
  find . ! -user nobody -exec chown nobody {} +
  exec start-stop-daemon --start --chuid nobody:nogroup --pidfile /none --exec "$0" -- "$@"
fi
umask 077
exec "$@" --protected-mode no
`;

/** What each variant of `postgres` says about its C library, and the locale by which it sorts `en_US.utf8`. */
const POSTGRES_VARIANTS: Readonly<Record<string, { readonly library: string; readonly sortsAs: string }>> = {
  alpine: { library: 'musl libc (x86_64)', sortsAs: 'C' },
  bookworm: { library: 'ldd (Debian GLIBC 2.36-9) 2.36', sortsAs: 'en_US' },
};

const lddOf = (library = 'ldd (GNU libc) 2.36'): string => `#!/bin/sh
if [ "$1" = --version ]; then echo '${library}'; else LD_TRACE_LOADED_OBJECTS=1 exec "$1"; fi
`;

const MYSQL_CONF = `[mysqld]
skip-name-resolve
character-set-server=utf8mb4
collation-server=utf8mb4_0900_ai_ci
datadir=/var/lib/mysql
socket=/var/run/mysqld/mysqld.sock
pid-file=/var/run/mysqld/mysqld.pid
[client]
socket=/var/run/mysqld/mysqld.sock
`;

const server = (port: number, volume: string): object => ({
  ExposedPorts: { [`${port}/tcp`]: {} },
  Volumes: { [volume]: {} },
});

const image = (layers: readonly LayerSource[], config: object): Image => ({
  layers: [BUSYBOX, ...layers],
  config: { Env: [`PATH=${PATH}`], ...config },
});

function nginx(): Image | null {
  if (!existsSync(NGINX)) return null;
  const layer = {
    programs: { [NGINX]: NGINX },
    texts: { '/etc/nginx/nginx.conf': NGINX_CONF },
    script: 'mkdir -p etc/nginx/conf.d var/lib/nginx var/log/nginx',
  };
  return image([layer], { Cmd: ['nginx', '-g', 'daemon off;'], ExposedPorts: { '80/tcp': {} }, StopSignal: 'SIGQUIT' });
}

/** A program of conda-forge finds its libraries and data by its own path, so it keeps that path. */
const inPlace = (paths: readonly string[]): Record<string, string> =>
  Object.fromEntries(paths.filter(existsSync).map((path) => [path, path]));

/**
 * With a variant, as in `18-trixie`, the files lie where the official image of that version has them. `alpine` and
 * `bookworm` also sort text as those images do.
 */
function postgres(tag: string): Image | null {
  const [major = '', variant] = tag.split('-');
  const prefix = POSTGRES_PLACES.map((place) => join(place, major)).find((one) => existsSync(join(one, 'bin/initdb')));
  const { library, sortsAs } = POSTGRES_VARIANTS[variant ?? ''] ?? {};
  if (prefix === undefined || (sortsAs && !existsSync(`/usr/share/i18n/locales/${sortsAs}`))) return null;
  const below = (directory: string, names: string): string[] =>
    names.split(' ').map((name) => join(prefix, directory, name));
  const data = '/var/lib/postgresql/data';
  const layer = {
    programs: inPlace([
      ...below('bin', 'postgres initdb pg_ctl psql pg_isready pg_basebackup pg_dump pg_dumpall vacuumdb'),
      ...below('lib', 'plpgsql.so dict_snowball.so utf8_and_iso8859_1.so'),
    ]),
    copies: inPlace([join(prefix, 'share')]),
    texts: { '/usr/local/bin/docker-entrypoint.sh': POSTGRES_ENTRYPOINT },
    script: `mkdir -p .${data} docker-entrypoint-initdb.d; cd .${prefix}/share; rm -rf doc man terminfo`,
  };
  const sorting = {
    texts: { '/usr/bin/ldd': lddOf(library) },
    script: sortsAs ? `mkdir -p usr/lib/locale; localedef -i ${sortsAs} -f UTF-8 ./usr/lib/locale/en_US.utf8` : '',
  };
  const [volume, files] =
    variant && Number(major) >= 18 ? [dirname(data), join(dirname(data), major, 'docker')] : [data, data];
  return image([layer, sorting], {
    ...server(5432, volume),
    Env: [
      `PATH=${prefix}/bin:${PATH}`,
      `PGDATA=${files}`,
      `PG_MAJOR=${major}`,
      ...(sortsAs ? ['LANG=en_US.utf8'] : []),
    ],
    Entrypoint: ['docker-entrypoint.sh'],
    Cmd: ['postgres'],
    StopSignal: 'SIGINT',
  });
}

/** Oracle's MySQL. Version 9 has GTIDs on by default. */
function mysql(major: string): Image | null {
  const prefix = join(MYSQL_PLACE, major);
  if (!existsSync(join(prefix, 'bin/mysqld'))) return null;
  const programs = 'bin/mysqld bin/mysql bin/mysqldump bin/mysqladmin lib/plugin/component_reference_cache.so';
  const layer = {
    programs: inPlace(programs.split(' ').map((path) => join(prefix, path))),
    copies: inPlace([join(prefix, 'share/mysql')]),
    texts: {
      '/usr/local/bin/docker-entrypoint.sh': MYSQL_ENTRYPOINT,
      '/etc/my.cnf': MYSQL_CONF,
      '/etc/passwd': 'root:x:0:0::/root:/bin/sh\nmysql:x:999:999::/var/lib/mysql:/bin/sh\n',
    },
    script: 'mkdir -p docker-entrypoint-initdb.d; mkdir -p -m 1777 var/lib/mysql var/run/mysqld',
  };
  return image([layer], {
    ...server(3306, '/var/lib/mysql'),
    Env: [`PATH=${prefix}/bin:${PATH}`, `MYSQL_MAJOR=${major}`],
    Entrypoint: ['docker-entrypoint.sh'],
    Cmd: ['mysqld'],
  });
}

/** Both are Debian's Redis. Valkey's image has its own names for the programs, and declares no `VOLUME`. */
function redis(product: 'redis' | 'valkey'): Image | null {
  if (!existsSync(REDIS.server)) return null;
  const layer = {
    programs: { [`/usr/local/bin/${product}-server`]: REDIS.server, [`/usr/local/bin/${product}-cli`]: REDIS.cli },
    texts: { '/usr/local/bin/docker-entrypoint.sh': REDIS_ENTRYPOINT },
    script: 'mkdir data',
  };
  return image([layer], {
    ...(product === 'redis' ? server(6379, '/data') : { ExposedPorts: { '6379/tcp': {} } }),
    WorkingDir: '/data',
    Entrypoint: ['docker-entrypoint.sh'],
    Cmd: [`${product}-server`],
  });
}

function mongo(): Image | null {
  const { mongod } = DOCKER_TOOLS;
  if (!existsSync(mongod)) return null;
  const layer = { programs: inPlace([mongod]), script: `mkdir -p data/db usr/bin; ln -s ${mongod} usr/bin/mongod` };
  return image([layer], { ...server(27017, '/data/db'), Cmd: ['mongod', '--bind_ip_all'] });
}

/** No build can reach npm's registry, so the client `pg` lies in `/node_modules`, where every program finds it. */
function node(): Image {
  const clients = globSync('{pg,pg-*,pgpass,postgres-*,split2,xtend}', { cwd: NODE_MODULES }).toSorted();
  const copies = Object.fromEntries(clients.map((name) => [`/node_modules/${name}`, join(NODE_MODULES, name)]));
  return image([{ programs: { '/usr/local/bin/node': process.execPath } }, { copies }], { Cmd: ['node'] });
}

const IMAGES: Readonly<Record<string, (tag: string) => Image | null>> = {
  busybox: () => image([], { Cmd: ['sh'] }),
  node,
  nginx,
  postgres,
  mysql,
  mongo,
  redis: () => redis('redis'),
  'valkey/valkey': () => redis('valkey'),
};

/** `null` if this machine lacks its programs. A tag matters only for `postgres` or `mysql`. */
export const imageNamed = (name: string, tag: string): Image | null => IMAGES[name]?.(tag) ?? null;

/** Why a test cannot have all of these images, each named as `NAME` or `NAME:TAG`; `false` if it can. */
export function noImages(...references: readonly string[]): string | false {
  const missing = references.filter((reference) => {
    const [name = '', tag = 'latest'] = reference.split(':');
    return imageNamed(name, tag) === null;
  });
  return missing.length > 0 && `the programs for the images ${missing.join(', ')} are not installed`;
}
