import { enableNginx, NO_NGINX } from '../tests/e2e/lib/nginx.ts';
import { NO_SERVER } from '../tests/e2e/lib/server.ts';
import { unitsBehind } from './lib/drivers/behind-proxy.ts';
import type { Proof } from './lib/proof.ts';

export const proof: Proof = {
  name: 'systemd-nginx',
  promise: 'With units of systemd behind nginx, deploying under load fails no request and loses no write.',
  skip: NO_SERVER || NO_NGINX,
  run: (run) => unitsBehind('nginx', enableNginx, run),
};
