import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import {
  absent,
  type Evidence,
  type JsonObject,
  ok,
  type RecordStore,
  type StoredRecord,
  seen,
  unknown,
} from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import type { Claim } from '../../model/claim.ts';
import type { Bucket, BucketObject, Condition, PutAnswer } from '../../ports/bucket.ts';
import type { MemberEvent, RegionOptions } from '../../ports/region.ts';
import type { Traffic } from '../../ports/traffic.ts';
import { foundRegion, joinRegion } from '../join.ts';
import { type CommandParts, regionCommands } from '../members/commands.ts';
import { EndAsker } from '../members/ends.ts';
import { regionLoop } from '../members/loop.ts';
import { Members } from '../members/members.ts';
import { timedBucket } from '../members/timed-bucket.ts';
import { UPKEEP_EVERY_MS, Upkeep } from '../members/upkeep.ts';

/** `lost`: the write lands, its answer does not. `late`: it lands when `landLate` is called. */
type InjectedFault = 'lost' | 'late';

export class MemoryBucket implements Bucket {
  readonly objects = new Map<string, BucketObject>();
  readonly requests: string[] = [];
  /** For the next writes of a key, in order. */
  readonly injectedFaults = new Map<string, InjectedFault[]>();
  /** Answers whether the store refuses this write for its rate. */
  throttles: (key: string) => boolean = () => false;
  #late: (() => unknown)[] = [];
  #versions = 0;

  async get(key: string): Promise<Evidence<BucketObject>> {
    this.requests.push(`get ${key}`);
    const object = this.objects.get(key);
    return object === undefined ? absent : seen(object);
  }

  async put(key: string, bytes: Uint8Array, condition: Condition): Promise<PutAnswer> {
    this.requests.push(`put ${key}`);
    if (this.throttles(key)) return { kind: 'unknown', because: '429' };
    const land = (): PutAnswer => {
      if (this.objects.get(key)?.version !== ('version' in condition ? condition.version : undefined)) {
        return { kind: 'refused' };
      }
      const version = `v${++this.#versions}`;
      this.objects.set(key, { bytes, version });
      return { kind: 'written', version };
    };
    const injectedFault = this.injectedFaults.get(key)?.shift();
    if (injectedFault === undefined) return land();
    if (injectedFault === 'lost') land();
    else this.#late.push(land);
    return { kind: 'unknown', because: 'reset' };
  }

  async list(prefix: string): ReturnType<Bucket['list']> {
    this.requests.push(`list ${prefix}`);
    const beneath = [...this.objects].filter(([key]) => key.startsWith(prefix));
    return seen(beneath.map(([key, { version, bytes }]) => ({ key, version, bytes: bytes.length, modifiedMs: 0 })));
  }

  landLate(): void {
    for (const land of this.#late.splice(0)) land();
  }

  read(key: string): JsonObject | undefined {
    const object = this.objects.get(key);
    return object && (JSON.parse(new TextDecoder().decode(object.bytes)) as JsonObject);
  }
}

export interface BenchMachine {
  readonly name: string;
  run: string;
  identity: string;
  address: string;
  isCutOff: boolean;
  isRouterUp: boolean;
  isFrozen: boolean;
  hasOwnData?: true;
  readonly records: Map<string, StoredRecord>;
}

export interface BenchDaemon extends ReturnType<typeof regionCommands> {
  readonly members: Members;
  readonly ends: EndAsker;
  readonly events: MemberEvent[];
  routerPeers(): readonly string[];
  stop(): void;
}

/** The members' engines of several machines on virtual time. The claims are whatever the test says. */
export class MembersBench {
  readonly time = new FakeTime();
  readonly bucket = new MemoryBucket();
  readonly machines: BenchMachine[] = [];
  claims: readonly Claim[] = [];
  #ids = 0;

  /** A machine that has not joined. */
  machine(name: string, more: Partial<BenchMachine> = {}): BenchMachine {
    const facts = { run: `${name}-1`, identity: `id-${name}`, address: `${name}:7447`, records: new Map() };
    const machine = { name, ...facts, isCutOff: false, isRouterUp: true, isFrozen: false, ...more };
    this.machines.push(machine);
    return machine;
  }

  async join(name: string): Promise<BenchMachine> {
    const machine = this.machine(name);
    const [ports, self] = [this.portsOf(machine), { ...machine, key: `key-${name}` }];
    const joined = await (this.machines.length === 1 ? foundRegion(ports, 'fra', self) : joinRegion(ports, self));
    assert.deepEqual(joined, ok({ name: 'fra' }));
    return machine;
  }

  portsOf(machine: BenchMachine): CommandParts['ports'] {
    const { bucket, time } = this;
    const clock = { ...time.clock, bootId: machine.run };
    const link: Bucket = {
      get: async (key) => (machine.isCutOff ? unknown('cut off') : bucket.get(key)),
      list: async (prefix) => (machine.isCutOff ? unknown('cut off') : bucket.list(prefix)),
      put: async (...words) => (machine.isCutOff ? { kind: 'unknown', because: 'cut off' } : bucket.put(...words)),
    };
    const store: Pick<RecordStore, 'get' | 'commit'> = {
      get: async ({ id }) => machine.records.get(id) ?? null,
      async commit({ mutations }) {
        for (const { key, next } of mutations)
          if (next) machine.records.set(key.id, { key, generation: 1, value: next });
        return { kind: 'committed', stateVersion: 1, generations: [1] };
      },
    };
    const traffic: Pick<Traffic, 'ask' | 'setPeers'> = {
      setPeers: async () => ok('set'),
      ask: async (address) => {
        const there = this.machines.find((one) => one.address === address && one.isRouterUp);
        if (there === undefined || !machine.isRouterUp) return unknown('no answer');
        return seen({ member: there.name, run: there.run, stamps: {} });
      },
    };
    return {
      clock,
      timers: time,
      ids: { fresh: (prefix) => `${prefix}-${++this.#ids}` },
      bucket: timedBucket(link, clock),
      store: store as RecordStore,
      traffic: traffic as Traffic,
      machine: {
        offer: async () => ({ memoryBytes: 1_000, reservedBytes: 0, ownServices: 0, lacks: [] }),
        isFrozen: async () => machine.isFrozen,
        hasOwnData: () => machine.hasOwnData === true,
      },
    };
  }

  async start(machine: BenchMachine, more: Omit<RegionOptions, 'self'> = {}): Promise<BenchDaemon> {
    const ports = this.portsOf(machine);
    let routerPeers: readonly string[] = [];
    ports.traffic.setPeers = async (peers) => {
      routerPeers = peers.map(({ address }) => address);
      return ok('set');
    };
    const options = { ...more, self: { ...machine, key: `key-${machine.name}` } };
    const events: MemberEvent[] = [];
    const emit = (event: MemberEvent): void => void events.push(event);
    const members = new Members(ports, options, emit);
    members.subscribe(() => members.know(this.claims));
    const parts = { ports, members, claims: { all: () => this.claims, refresh: async () => true, moving: () => [] } };
    const ends = new EndAsker(ports, members, options, emit);
    const upkeep = new Upkeep(parts, options, emit);
    const loop = regionLoop(this.time, () => upkeep.round().then(() => UPKEEP_EVERY_MS));
    await members.heartbeatSender.recall();
    members.start();
    ends.start();
    void loop.run();
    await setImmediate();
    const stop = (): void => {
      for (const part of [members, ends, loop]) part.stop();
      ports.bucket.close();
    };
    return { ...regionCommands(parts), members, ends, events, routerPeers: () => routerPeers, stop };
  }

  async pass(spanMs: number): Promise<void> {
    for (let leftMs = spanMs; leftMs > 0; leftMs -= 250) {
      this.time.pass(Math.min(250, leftMs));
      await setImmediate();
    }
  }
}
