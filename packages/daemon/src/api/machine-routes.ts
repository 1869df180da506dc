import type { Requester } from '@idunn/authority';
import type { MachineInvitation, MachineList, MachineRemoval, TargetMachine } from '@idunn/client';
import type { Refusal } from '@idunn/kernel';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { addMachineRequest, removeMachineRequest } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import type { MachineCommand } from '../machines/refusals.ts';
import { readBody, send } from './answer.ts';
import { whoAsks } from './requester.ts';

/** The machines with an agent. None of these waits for a machine. */
export interface MachineParts {
  add(name: string, by: Requester): Promise<Outcome<MachineInvitation>>;
  list(): Promise<MachineList>;
  remove(name: string, options: { readonly destroyed: boolean }, by: Requester): Promise<Outcome<MachineRemoval>>;
  /** `null` for a target of the daemon's own machine. */
  of(target: string): TargetMachine | null;
  /** Why the target's machine refuses a command; `null` if it does not. */
  whyRefused?(target: string, command: MachineCommand): Refusal | null;
  /** Told whenever the state of a machine changes. */
  onChange(listener: () => void): void;
}

export function machineRoutes(
  server: FastifyInstance,
  parts: Parameters<typeof whoAsks>[0] & { readonly machines?: MachineParts; fleet(): Promise<unknown> },
  live: { touchMachines(): void },
): void {
  const { machines } = parts;
  const none: MachineList = { schema: 'idunn.machines/v1', listener: null, dropped: 0, machines: [] };
  const missing = refused(refusal('request-invalid', 'This daemon takes no other machines.'));
  machines?.onChange(() => live.touchMachines());
  server.get('/v1/machines', async (_request, reply) => {
    // Whoever has just mended [machines] looks here.
    await parts.fleet();
    return send(reply, ok((await machines?.list()) ?? none));
  });
  server.post('/v1/machines', async (request, reply) => {
    const body = readBody(addMachineRequest, request.body);
    if (!body.ok) return send(reply, body);
    return send(reply, (await machines?.add(body.value.name, await whoAsks(parts, request))) ?? missing);
  });
  server.post<{ Params: { name: string } }>('/v1/machines/:name/remove', async (request, reply) => {
    const body = readBody(removeMachineRequest, request.body);
    if (!body.ok) return send(reply, body);
    const by = await whoAsks(parts, request);
    return send(reply, (await machines?.remove(request.params.name, body.value, by)) ?? missing);
  });
}
