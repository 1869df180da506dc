// The daemon's part of `idunn machine add SSH-ADDRESS`.
import { hostname } from 'node:os';
import type { Requester } from '@idunn/authority';
import type { ConnectMachineRequest, MachineConnection } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { MachineParts } from '../../access/api/machine-routes.ts';
import type { DaemonContext } from '../../core/context.ts';
import { nameOfHost } from './host-name.ts';
import { ensureListener, urlsToTry } from './own-listener.ts';
import { storeSshAddress } from './ssh-address.ts';

/** Chooses the machine's name. An agent that has already joined keeps its name, even if its host name has changed. */
function chooseName({ machines }: DaemonContext, request: ConnectMachineRequest): Outcome<string> {
  const members = machines.entries().filter(({ removed, publicKey }) => removed === null && publicKey !== null);
  const own = machines.entries().find(({ publicKey, removed }) => publicKey === request.publicKey && removed === null);
  const name = request.name ?? own?.name ?? nameOfHost(request.hostName);
  const not = (reason: string, remedy: string): Outcome<never> =>
    refused(refusal('machine-exists', reason, { remedy }));
  if (own?.name === name) return ok(name);
  if (own !== undefined) {
    const remedy = `Leave out --name. To rename it, first run idunn machine remove ${own.name}.`;
    return not(`${request.ssh} has joined as ${own.name}.`, remedy);
  }
  const rename = `If this is another server, run idunn machine add ${request.ssh} --name NAME.`;
  // `idunn move` knows the daemon's machine by its host name.
  if (name === nameOfHost(hostname()))
    return not(`The daemon’s own machine is called ${name}, and needs no agent.`, rename);
  if (members.every((one) => one.name !== name)) return ok(name);
  const remedy = `${rename} If it replaces a lost one, first run idunn machine remove ${name} --destroyed.`;
  return not(`Another agent has joined as ${name}.`, remedy);
}

/** Opens the listener, and invites the agent. It can be repeated, also for an agent that has joined. */
export async function connectMachine(
  context: DaemonContext,
  { add, own }: Pick<MachineParts, 'add'> & { readonly own: readonly string[] },
  request: ConnectMachineRequest,
  by: Requester,
): Promise<Outcome<MachineConnection>> {
  const { ssh, publicKey } = request;
  const name = chooseName(context, request);
  if (!name.ok) return name;
  const isKnown = context.machines.entries().some((one) => one.publicKey === publicKey);
  const settings = await ensureListener(context, { ...request, own });
  if (!settings.ok) return settings;
  const invited = await add(name.value, by, publicKey);
  if (!invited.ok) return invited;
  const stored = await storeSshAddress(context, name.value, { ssh, publicKey });
  if (!stored.ok) return stored;
  const urls = urlsToTry(settings.value, { ...request, own });
  return ok({ schema: 'idunn.machine-connection/v1', name: name.value, urls, code: invited.value.code, isKnown });
}
