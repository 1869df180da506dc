import type { AddServerRequest, Answer, ServerAdded, ServerList } from '@idunn/client';
import { get, post } from '../../api.ts';
import { after } from '../../clock.ts';

const LOOK_EVERY_MS = 500;

/** `variable` is the one that an app gets by default. A packaged server has the machine's version. */
export const PRODUCTS: Readonly<Record<string, { title: string; variable: string; isPackaged?: true }>> = {
  postgres: { title: 'PostgreSQL', variable: 'DATABASE_URL' },
  mysql: { title: 'MySQL', variable: 'DATABASE_URL' },
  mariadb: { title: 'MariaDB', variable: 'DATABASE_URL', isPackaged: true },
  redis: { title: 'Redis', variable: 'REDIS_URL' },
  valkey: { title: 'Valkey', variable: 'REDIS_URL' },
};

/** Resolves once the server runs and the app is linked to it. The daemon goes on if the page is closed. */
export async function addServer(app: string, request: AddServerRequest): Promise<Answer<ServerAdded>> {
  const path = `/v1/targets/${app}/servers`;
  const added = await post<ServerAdded>(path, request);
  if (!added.ok) return added;
  const cutOff = { code: 'provider-missing', reason: 'Adding it was interrupted.', remedy: 'Add it again.' };
  for (;;) {
    const listed = await get<ServerList>(path);
    if (!listed.ok) return listed;
    const { state, refusal = cutOff } = listed.value.servers.find((one) => one.target === added.value.server) ?? {};
    if (state !== 'adding') return state === 'unlinked' || refusal !== cutOff ? { ok: false, refusal } : added;
    await new Promise<void>((resolve) => after(LOOK_EVERY_MS, resolve));
  }
}
