import { featuresOfPlan, layersArtifact, plannedSecrets } from '@idunn/config';
import { routeCapabilities } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import {
  createHub,
  type MachineHub,
  type RemotePorts,
  remotePorts,
  SEALED_LAYERS,
  unreadBy,
  type Welcome,
} from '@idunn/machine';
import type { OtherMachine } from '@idunn/release';
import { generateSecrets } from '../../apps/generated-secrets.ts';
import { type DaemonContext, presenceSocket } from '../../core/context.ts';
import { HubListener } from './listener.ts';
import { sealSecretFor } from './secrets.ts';
import { whyTooOld } from './too-old.ts';

export { isOpenInvitation, JOIN_CODE_MS, makeJoinCode } from '@idunn/machine';
export { urlOf } from './listener.ts';

const CLOCK_SET_MS = 1_000;

/** The hub with its listener, and the ports of each machine over it. Only a fleet that uses it loads this file. */
export class RunningHub {
  readonly hub: MachineHub;
  readonly listener: HubListener;
  readonly #context: DaemonContext;
  readonly #onChange: () => void;
  readonly #ports = new Map<string, RemotePorts>();
  #offsetMs = 0;

  constructor(context: DaemonContext, welcome: Welcome, onChange: () => void) {
    const { machine, fleet, authority, machines: book } = context;
    this.#context = context;
    this.#onChange = onChange;
    const own = { ...machine, fleet: fleet.last.fleet.id, machine: machine.name, key: authority.signingKey };
    this.hub = createHub({ ...own, book, welcome: () => welcome, log: this.#log });
    this.listener = new HubListener(context, this.hub.accept);
    for (const { name } of book.entries()) this.portsOf(name);
  }

  readonly #log = (line: string): void => this.#context.log.info({ part: 'hub' }, line);

  /** Always returns the same object for a given name. */
  portsOf(name: string): RemotePorts {
    const known = this.#ports.get(name);
    if (known !== undefined) return known;
    const { machine, machines, fleet, directories } = this.#context;
    const ports = remotePorts(this.hub.caller(name), {
      machine: name,
      clock: machine.clock,
      timers: machine.timers,
      isHere: (target) =>
        fleet.last.fleet.bindings.get(target)?.binding.node === name ||
        machines.entry(name)?.signers.some((one) => one.target === target) === true,
      presenceSocket: presenceSocket(directories),
      routeCapabilities,
      sealSecret: sealSecretFor(this.#context, name),
      log: this.#log,
    });
    ports.link.onStanding(() => {
      this.#noteHeard(name).catch((fault: unknown) => this.#log(String(fault)));
      this.#onChange();
    });
    this.#ports.set(name, ports);
    return ports;
  }

  /** When the machine last responded, by the wall clock. `null` if it never responded to this daemon. */
  heardAtMs(name: string): number | null {
    const atMs = this.hub.heardAtMs(name);
    return atMs === null ? null : this.wallMsOf(atMs);
  }

  /**
   * Converts monotonic time to wall time. The offset changes only when the wall clock jumps, so a given moment converts
   * consistently.
   */
  wallMsOf(monotonicMs: number): number {
    const { clock } = this.#context.machine;
    const offsetMs = clock.wallMs() - clock.monotonicMs();
    if (Math.abs(offsetMs - this.#offsetMs) > CLOCK_SET_MS) this.#offsetMs = offsetMs;
    return Math.round(monotonicMs + this.#offsetMs);
  }

  async #noteHeard(name: string): Promise<void> {
    const isAttached = this.hub.caller(name).standing().kind === 'attached';
    const heardAtMs = isAttached ? null : (this.heardAtMs(name) ?? undefined);
    if (heardAtMs === undefined) return;
    await this.#context.machines.change(name, (was) =>
      was && was.heardAtMs !== heardAtMs ? { ...was, heardAtMs } : null,
    );
  }

  forPlanning(name: string): Outcome<OtherMachine> {
    const { machines } = this.#context;
    const { host, release, workload, traffic } = this.portsOf(name);
    const caller = this.hub.caller(name);
    if (machines.entry(name)?.removed !== null) {
      const remedy = `Name another machine in the binding, or run idunn machine add ${name}.`;
      return refused(refusal('machine-removed', `${name} was removed from the fleet.`, { remedy }));
    }
    return ok({
      // An agent without a router may not know the field `route`, and would refuse all the questions.
      host: traffic === undefined ? { look: ({ route: _route, ...asked }) => host.look(asked) } : host,
      whyTooOld: (features) => whyTooOld(name, caller.greeting(), features),
      provideTools: async ({ progress, onInstall, ...order }, signal) => {
        let isInstalling = false;
        const provided = await this.portsOf(name).tools?.provide(order, signal, (note) => {
          if (!isInstalling) onInstall?.();
          isInstalling = true;
          progress(note);
        });
        return provided ?? refused(refusal('agent-too-old', `The agent of ${name} installs no languages or servers.`));
      },
      canGate: () => workload.capabilities?.canGate === true,
      installed: (digest) => release.installed(digest),
      accepts: async (plan) => {
        const { version = 'unknown', reads = [] } = caller.greeting() ?? {};
        const unread = unreadBy(reads).join(', ');
        if (unread !== '')
          return refused(refusal('agent-too-old', `Agent ${version} on ${name} does not read ${unread}.`));
        const tooOld = whyTooOld(name, caller.greeting(), featuresOfPlan(plan));
        if (tooOld !== null) return refused(tooOld);
        if (layersArtifact(plan) !== undefined && !reads.includes(SEALED_LAYERS)) {
          const remedy = 'Update the agent, or write seal = "archive" in service.image of the recipe.';
          return refused(refusal('agent-too-old', `Agent ${version} on ${name} seals only whole images.`, { remedy }));
        }
        // The agent checks that it can read every secret.
        const generated = await generateSecrets(this.#context, plan.target, plannedSecrets(plan));
        if (!generated.ok) return generated;
        const accepted = await release.accepts(plan);
        if (accepted.ok) await machines.noteSigner(name, plan.target, plan.signer);
        return accepted;
      },
    });
  }

  async close(): Promise<void> {
    for (const ports of this.#ports.values()) ports.close();
    this.hub.close();
    await this.listener.close();
  }
}
