import type { ImageSettings } from '../container.ts';

const likeRedis = (program: string, password: string): ImageSettings => ({
  check: `${program}-cli ping | grep -q PONG`,
  // Turn on the append-only file, because a backup holds only what is on the disk.
  command: [`${program}-server`, '--appendonly', 'yes', '--requirepass', password],
  environment: { REDISCLI_AUTH: password },
});

export const redisContainer = (password: string): ImageSettings => likeRedis('redis', password);
export const valkeyContainer = (password: string): ImageSettings => likeRedis('valkey', password);
