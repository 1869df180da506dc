import type { MachineLink, MachineStanding } from '@idunn/authority';
import type { ClusterSettings, Fleet } from '@idunn/config';
import type { ClusterHost } from '@idunn/host';
import { type Refusal, refusal } from '@idunn/kernel';
import { createLanes } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { type ClusterUse, clusterUses } from './uses.ts';

export type ClusterOpener = (
  name: string,
  settings: () => ClusterSettings,
  isInUse: () => Promise<boolean>,
) => Promise<ClusterHost>;

interface Connection {
  readonly host: ClusterHost;
  settings: ClusterSettings;
  isOpen: boolean;
  /** Tells the link's listeners to read its standing again. */
  readonly announce: () => void;
}

/** For a cluster that only the records still name. Its host is closed at once, and reaches nothing. */
const NOWHERE: ClusterSettings = { kubeconfig: '/dev/null', namespace: 'unknown', images: '' };

const isSamePlace = (a: ClusterSettings, b: ClusterSettings): boolean =>
  a.kubeconfig === b.kubeconfig && a.context === b.context && a.namespace === b.namespace;

/**
 * Keeps a host for each `[cluster.NAME]` of fleet.toml. A cluster that has left the file keeps a closed host while a
 * record names it, because a name without a host means the daemon's own machine.
 */
export class Clusters {
  readonly #context: Pick<DaemonContext, 'fleet' | 'store' | 'machine' | 'machines'>;
  readonly #open: ClusterOpener;
  readonly #byName = new Map<string, Connection>();
  /** The clusters that stay in another namespace than fleet.toml names, because targets still run there. */
  readonly #pinned = new Map<string, ClusterUse>();
  readonly #listeners: (() => void)[] = [];
  readonly #inTurn = createLanes();
  #followed: Fleet['clusters'] | 'nothing' | 'closed' = 'nothing';

  constructor(context: Pick<DaemonContext, 'fleet' | 'store' | 'machine' | 'machines'>, open: ClusterOpener) {
    this.#context = context;
    this.#open = open;
  }

  at(name: string): ClusterHost | null {
    return this.#byName.get(name)?.host ?? null;
  }

  /** The clusters that fleet.toml names. */
  names(): readonly string[] {
    return [...this.#byName].flatMap(([name, { isOpen }]) => (isOpen ? name : []));
  }

  /** Why nothing can be planned for a cluster now; `null` if it can. */
  whyPinned(name: string): Refusal | null {
    const use = this.#pinned.get(name);
    if (use === undefined) return null;
    const reason = `fleet.toml names another namespace than ${use.namespace}, which has ${use.running.join(', ')}.`;
    const remedy = 'Put the namespace back in fleet.toml. Or run idunn down for each service there, and then idunn up.';
    return refusal('machine-changed', reason, { remedy });
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Call it after an operator has declared a cluster destroyed. */
  changed(name: string): void {
    this.#byName.get(name)?.announce();
  }

  /** Applies fleet.toml as last read. Never waits for a cluster. */
  follow(): Promise<void> {
    return this.#inTurn('', async () => {
      const { clusters } = this.#context.fleet.last.fleet;
      if (this.#followed === 'closed' || (this.#followed === clusters && this.#pinned.size === 0)) return;
      // Also without a cluster in the file: one may have left it while no daemon ran, and only the records tell.
      const uses = await clusterUses(this.#context);
      for (const name of new Set([...(clusters?.keys() ?? []), ...uses.keys(), ...this.#byName.keys()])) {
        // A machine with an agent keeps its name. Planning refuses the clash.
        if (this.#context.machines.entry(name) === null) await this.#apply(name, clusters?.get(name), uses.get(name));
      }
      this.#followed = clusters;
    });
  }

  close(): Promise<void> {
    return this.#inTurn('', async () => {
      this.#followed = 'closed';
      for (const name of this.names()) this.at(name)?.close();
    });
  }

  async #apply(name: string, written: ClusterSettings | undefined, use: ClusterUse | undefined): Promise<void> {
    // In another namespace the sets would count as gone, and continuity would start each target a second time.
    const settings = written && { ...written, namespace: use?.namespace ?? written.namespace };
    if (use !== undefined && settings?.namespace !== written?.namespace) this.#pinned.set(name, use);
    else this.#pinned.delete(name);
    const before = this.#byName.get(name);
    if (settings === undefined) {
      const connection = before ?? (await this.#connect(name, NOWHERE));
      if (!connection.isOpen) return;
      connection.isOpen = false;
      connection.host.close();
      connection.announce();
    } else if (before?.isOpen === true && isSamePlace(before.settings, settings)) before.settings = settings;
    else {
      if (before?.isOpen === true) before.host.close();
      await this.#connect(name, settings);
      // The engine then looks the cluster up again, and finds the new link.
      before?.announce();
    }
  }

  async #connect(name: string, settings: ClusterSettings): Promise<Connection> {
    const state = { settings, isOpen: true };
    const isInUse = async (): Promise<boolean> => Boolean((await clusterUses(this.#context)).get(name)?.running.length);
    const opened = await this.#open(name, () => state.settings, isInUse);
    const listeners: (() => void)[] = [];
    const announce = (): void => {
      for (const listener of [...listeners, ...this.#listeners]) listener();
    };
    const removed = (): MachineStanding => ({
      kind: 'removed',
      destroyed: this.#context.machines.entry(name) !== null,
    });
    const link: MachineLink = {
      standing: () => (state.isOpen ? opened.link.standing() : removed()),
      onStanding: (listener) => void listeners.push(listener),
      roundTrip: () => opened.link.roundTrip(),
    };
    opened.link.onStanding(announce);
    const connection = Object.assign(state, { host: { ...opened, link }, announce });
    this.#byName.set(name, connection);
    return connection;
  }
}
