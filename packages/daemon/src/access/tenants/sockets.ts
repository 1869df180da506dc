import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { DoctorCheck } from '@idunn/client';
import type { TenantSocket } from '@idunn/config';
import { PathTrust } from '@idunn/kernel/ownership';
import { groupOf } from '@idunn/release';
import type { FastifyInstance } from 'fastify';
import { listenForRole } from '../sockets.ts';
import { type TenantContext, tenantGate } from './gate.ts';

/** The sockets that fleet.toml names at the daemon's start. One that cannot be opened stops nothing else. */
export class TenantSockets {
  readonly #gates: FastifyInstance[] = [];
  readonly #tried: { readonly socket: TenantSocket; readonly problem: string | null }[] = [];

  async open(context: TenantContext): Promise<void> {
    for (const socket of context.fleet.last.fleet.sockets ?? []) {
      const problem = await this.#listen(context, socket).catch((error: NodeJS.ErrnoException) =>
        error.syscall === 'chown' ? `the daemon’s user is not in the group ${socket.group}` : error.message,
      );
      this.#tried.push({ socket, problem });
      if (problem !== null) context.api.log.error({ part: 'tenants' }, `${socket.path} is not open: ${problem}`);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#gates.map((gate) => gate.close()));
  }

  /** One check for each socket that fleet.toml names now. */
  async doctor({ fleet }: Pick<TenantContext, 'fleet'>): Promise<DoctorCheck[]> {
    return ((await fleet.read()).fleet.sockets ?? []).map((socket) => {
      const { path, group, tenant } = socket;
      const check = `socket of ${tenant}`;
      const { problem = 'it is newer than the daemon' } =
        this.#tried.find((one) => isDeepStrictEqual(one.socket, socket)) ?? {};
      const open = `${path} is open to ${group}`;
      if (problem === null && process.getuid?.() === 0) return { check, verdict: 'good', detail: open, remedy: null };
      if (problem === null) {
        const detail = `${open}; a program that they deploy runs as the daemon’s user, and can act as the operator`;
        return { check, verdict: 'note', detail, remedy: 'To keep tenants apart, run the daemon as root.' };
      }
      const remedy = 'Fix what is named, and restart the daemon; services keep running.';
      return { check, verdict: 'bad', detail: `${path} is not open: ${problem}`, remedy };
    });
  }

  /** Returns the reason if listening fails. */
  async #listen(context: TenantContext, socket: TenantSocket): Promise<string | null> {
    const group = await groupOf(socket.group);
    if (group.kind !== 'seen') return group.kind === 'absent' ? `there is no group ${socket.group}` : group.because;
    // A user who could replace the socket would be sent the tenant's secrets.
    const untrusted = await new PathTrust().check(dirname(socket.path));
    if (untrusted !== null) return untrusted.because;
    const gate = tenantGate(context, socket);
    this.#gates.push(gate);
    const listening = await listenForRole(gate, socket.path, context.parts.timers, group.value.gid);
    return listening.ok ? null : listening.refusal.reason;
  }
}
