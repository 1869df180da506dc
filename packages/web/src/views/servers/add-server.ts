import type { AddServerRequest, Answer, ServerAdded, ServerList } from '@idunn/client';
import { type ProductRow, SERVERS } from '@idunn/schemas/traits';
import { get, post } from '../../api.ts';
import { after } from '../../clock.ts';

const LOOK_EVERY_MS = 500;

/** `SERVERS` with a wider key type, because the API gives a server's kind as a plain string. */
export const PRODUCTS: Readonly<Record<string, ProductRow>> = SERVERS;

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
