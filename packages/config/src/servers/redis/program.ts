import { SERVER_MEMORY_LIMIT, SERVER_SNAPSHOT } from '@idunn/kernel';
import { PASSWORD, type ServerProgram } from '../program.ts';

const likeRedis = (name: string): ServerProgram => ({
  program: `${name}-server`,
  // With `appendonly`, Redis ignores `dump.rdb`. But it loads a snapshot that is named like its log, and appends to it.
  create: `mkdir new\n[ ! -e ${SERVER_SNAPSHOT} ] || ln ${SERVER_SNAPSHOT} new/appendonly.aof`,
  // A queue must lose no job: each write is on the disk before its answer, and a full server refuses writes.
  start: `rm -f ${SERVER_SNAPSHOT}
serve ${name}-server - --bind 127.0.0.1 --port "$PORT" --dir data --appendonly yes --appendfsync always \\
  --save '' --maxmemory ${SERVER_MEMORY_LIMIT} --maxmemory-policy noeviction << END
requirepass $PASSWORD
END`,
  stop: 'TERM',
  ready: `${name}-cli -e -p "$PORT" ping`,
  variables: { REDISCLI_AUTH: PASSWORD },
});

export const redisProgram: ServerProgram = likeRedis('redis');
export const valkeyProgram: ServerProgram = likeRedis('valkey');
