import { recordsOf } from '@idunn/authority';
import { type HistoryDraft, type RecordStore, type RecordValue, StoreFault } from '@idunn/kernel';
import type { Greeting, MachineRegistry } from '@idunn/machine';
import { MACHINE_KIND, type MachineRecord } from './record.ts';

/**
 * Signers kept per target and machine. An agent that lost a signer creates a new one, while a program may still use the
 * old one.
 */
const SIGNERS_KEPT = 2;

type Signer = MachineRecord['signers'][number];

/** The machine records, with a copy in memory. Only the daemon that holds the store's lock writes them. */
export class MachineRecords implements MachineRegistry {
  readonly #store: RecordStore;
  readonly #wallMs: () => number;
  readonly #byName = new Map<string, MachineRecord>();
  #writing: Promise<unknown> = Promise.resolve();

  private constructor(store: RecordStore, wallMs: () => number) {
    this.#store = store;
    this.#wallMs = wallMs;
  }

  static async open(store: RecordStore, wallMs: () => number): Promise<MachineRecords> {
    const records = new MachineRecords(store, wallMs);
    for (const { key, value } of await recordsOf(store, MACHINE_KIND, null)) {
      records.#byName.set(key.id, value as unknown as MachineRecord);
    }
    return records;
  }

  entry(name: string): MachineRecord | null {
    return this.#byName.get(name) ?? null;
  }

  entries(): readonly MachineRecord[] {
    return [...this.#byName.values()];
  }

  /**
   * Applies changes serially, each to the latest record. If `nextOf` returns `null`, writes nothing. Returns whether it
   * wrote.
   */
  change(
    name: string,
    nextOf: (record: MachineRecord | null) => MachineRecord | null,
    history: readonly HistoryDraft[] = [],
  ): Promise<boolean> {
    const changed = this.#writing.then(async () => {
      const next = nextOf(this.entry(name));
      if (next === null) return false;
      const key = { space: MACHINE_KIND.space, kind: MACHINE_KIND.kind, id: name };
      const mutations = [{ key, expect: 'any' as const, next: next as unknown as RecordValue }];
      const { kind } = await this.#store.commit({ mutations, history });
      if (kind !== 'committed') throw new StoreFault('store-write-failed', `the record of ${name}: ${kind}`);
      this.#byName.set(name, next);
      return true;
    });
    this.#writing = Promise.allSettled([changed]);
    return changed;
  }

  enrol(name: string, { secret, publicKey, greeting }: Parameters<MachineRegistry['enrol']>[1]): Promise<boolean> {
    const body = { name, publicKey, system: greeting.system };
    const entry = {
      kind: 'machine.joined',
      subject: name,
      actor: 'idunn',
      tenant: 'local',
      atMs: this.#wallMs(),
      body,
    };
    const joined = (record: MachineRecord | null): MachineRecord | null =>
      record?.invitation?.secret === secret && record.invitation.usedBy === null
        ? { ...record, publicKey, greeting, removed: null, invitation: { ...record.invitation, usedBy: publicKey } }
        : null;
    return this.change(name, joined, [entry]);
  }

  async greeted(name: string, greeting: Greeting): Promise<void> {
    await this.change(name, (record) => record && { ...record, greeting });
  }

  /** The signers of a target on all other machines, newest first. */
  signersOf(target: string): readonly Signer[] {
    const all = this.entries().flatMap(({ signers }) => signers.filter((signer) => signer.target === target));
    return all.toSorted((a, b) => b.sinceMs - a.sinceMs);
  }

  /**
   * Records the signer before the plan is stored, so that the observer can get the key even while the machine is
   * silent.
   */
  async noteSigner(name: string, target: string, { keyId, publicKey }: Pick<Signer, 'keyId' | 'publicKey'>) {
    await this.change(name, (record) => {
      const targetSigners = record?.signers.filter((signer) => signer.target === target) ?? [];
      if (record === null || targetSigners.some((signer) => signer.keyId === keyId)) return null;
      // The signers of other targets have the index -1, so they all stay.
      const kept = record.signers.filter((signer) => targetSigners.indexOf(signer) < SIGNERS_KEPT - 1);
      return { ...record, signers: [{ target, keyId, publicKey, sinceMs: this.#wallMs() }, ...kept] };
    });
  }

  /** Stops trusting the target's other signers on that machine. It keeps at least one, so `visitedBy` stays true. */
  async keepSigners(name: string, target: string, keyIds: readonly string[]): Promise<void> {
    await this.change(name, (record) => {
      const kept = record?.signers.filter((signer) => signer.target !== target || keyIds.includes(signer.keyId)) ?? [];
      const isChange = kept.length !== record?.signers.length && kept.some((signer) => signer.target === target);
      return record !== null && isChange ? { ...record, signers: kept } : null;
    });
  }

  /** The machines that a target has been planned for since it was last removed. */
  visitedBy(target: string): readonly string[] {
    return this.entries().flatMap(({ name, signers }) =>
      signers.some((signer) => signer.target === target) ? [name] : [],
    );
  }

  async forget(target: string): Promise<void> {
    for (const name of this.visitedBy(target)) {
      await this.change(
        name,
        (record) => record && { ...record, signers: record.signers.filter((signer) => signer.target !== target) },
      );
    }
  }
}
