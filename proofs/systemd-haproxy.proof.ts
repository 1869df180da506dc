import { enableHaproxy, NO_HAPROXY } from '../tests/e2e/lib/haproxy.ts';
import { NO_SERVER } from '../tests/e2e/lib/server.ts';
import { unitsBehind } from './lib/drivers/behind-proxy.ts';
import type { Proof } from './lib/proof.ts';

export const proof: Proof = {
  name: 'systemd-haproxy',
  promise: 'With units of systemd behind HAProxy, deploying under load fails no request and loses no write.',
  skip: NO_SERVER || NO_HAPROXY,
  run: (run) => unitsBehind('haproxy', enableHaproxy, run),
};
