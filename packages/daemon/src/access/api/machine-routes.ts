import type { Requester } from '@idunn/authority';
import type { MachineInvitation, MachineList, MachineRemoval, TargetMachine } from '@idunn/client';
import type { Refusal } from '@idunn/kernel';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { MachineCommand } from '../../hosts/machines/refusals.ts';
import { serving } from './serve.ts';

/** The machines with an agent, and the clusters. None of these waits for a machine. */
export interface MachineParts {
  /** With its `publicKey`, an agent that has joined is invited again. */
  readonly add: (name: string, by: Requester, publicKey?: string) => Promise<Outcome<MachineInvitation>>;
  list(): Promise<MachineList>;
  remove(name: string, options: { readonly destroyed: boolean }, by: Requester): Promise<Outcome<MachineRemoval>>;
  /** The machine of a target, or `null` if that is the daemon's own. */
  of(target: string): TargetMachine | null;
  /** Why the target's machine refuses a command; `null` if it does not. */
  whyRefused?(target: string, command: MachineCommand): Refusal | null;
  /** Calls `listener` whenever the state of a machine changes. */
  onChange(listener: () => void): void;
}

export function machineRoutes(
  server: FastifyInstance,
  parts: Parameters<typeof serving>[1] & { readonly machines?: MachineParts; fleet(): Promise<unknown> },
  live: { touchMachines(): void },
): void {
  const { machines } = parts;
  const none: MachineList = { schema: 'idunn.machines/v1', listener: null, dropped: 0, machines: [] };
  const missing = refused(refusal('request-invalid', 'This daemon takes no other machines.'));
  machines?.onChange(() => live.touchMachines());
  const serve = serving(server, parts);
  serve('listMachines', {}, async () => {
    // Reload fleet.toml: the operator may just have fixed it.
    await parts.fleet();
    return ok((await machines?.list()) ?? none);
  });
  serve('addMachine', {}, async ({ body, by }) => machines?.add(body.name, await by()) ?? missing);
  serve(
    'removeMachine',
    {},
    async ({ params, body, by }) => machines?.remove(params.name, body, await by()) ?? missing,
  );
}
