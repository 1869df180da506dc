import type { RoutePort } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { type Evidence, SERVER_PASSWORD, unknown } from '@idunn/kernel';
import { probeRedisWrites, type RedisWrites } from '@idunn/stores';
import { readSecret } from '@idunn/system';
import type { HostOptions } from '../options.ts';

/** Asks the Redis or Valkey of this plan whether it takes writes. */
export type ReadRedisWrites = (plan: Plan) => Promise<Evidence<RedisWrites>>;

/** The probe bypasses the router, which would count it as traffic and keep the server from sleeping. */
export const redisWritesReader =
  ({ secrets }: Pick<HostOptions, 'secrets'>, routes: Pick<RoutePort, 'read'>): ReadRedisWrites =>
  async ({ route, launch }) => {
    const served = route && (await routes.read(route.name));
    const member = served?.kind === 'seen' ? served.value.members[0] : undefined;
    const grant = launch.secrets.find(({ name }) => name === SERVER_PASSWORD);
    if (member === undefined || grant === undefined) return unknown('no route leads to the server');
    const password = await readSecret(grant, secrets);
    if (!password.ok) return unknown(password.refusal.reason);
    const address = member.socket === undefined ? member.backend : { path: member.socket };
    return probeRedisWrites(address, password.value.toString().trim());
  };
