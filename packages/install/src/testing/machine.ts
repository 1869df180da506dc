import assert from 'node:assert/strict';
import type { BoundNeeds } from '@idunn/client';
import { PORTS, type SetupAction, type SetupFacts, type SetupPlan, type SetupRecord } from '../setup/model.ts';
import { STAMP } from '../setup/unit-text.ts';
import { unitOf } from '../system/unit.ts';

const COMMAND = '/releases/current/bin/idunn';
const RECORD = '/record.json';
export const UNIT_PID = 200;

/** What setup acts on, as far as its plans can tell. Like the real one, it fails what cannot be done twice. */
export class FakeServer {
  files = new Map<string, string>();
  accounts = new Set<string>();
  bindings: BoundNeeds[] = [];
  lingers = false;
  lowestPort = 1_024;
  /** The unit's text as systemd has read it, and as the running daemon was started from it. */
  loaded: string | null = null;
  started: string | null = null;
  enabled = false;
  /** A daemon that was started by hand. */
  detached: number | null = null;
  running: 'nothing' | 'helpers' | 'services' = 'nothing';
  readonly unit;

  constructor(root: boolean) {
    this.unit = unitOf({ root, home: '/home/ada' }, 'main');
  }

  facts(): SetupFacts {
    const { files, unit, started } = this;
    const written = files.get(unit.file) ?? null;
    const pid = this.detached ?? (started === null ? null : UNIT_PID);
    const state = {
      stale: this.loaded !== written,
      enabled: this.enabled,
      active: started === null ? 'inactive' : 'active',
      pid: started === null ? 0 : UNIT_PID,
      killMode: 'process',
      stamp: new RegExp(`${STAMP}=(\\w+)`).exec(started ?? '')?.[1] ?? null,
    };
    return {
      user: unit.manager === 'system' ? { name: 'root', uid: 0 } : { name: 'ada', uid: 1_000 },
      fleet: { id: 'main', directory: '/fleet', text: files.has('/fleet/fleet.toml') ? null : 'id = "main"' },
      directories: [],
      stateDirectory: '/mnt/5% disk/state',
      bindings: this.bindings,
      command: COMMAND,
      unit,
      written,
      state: unit.manager === 'system' || this.lingers ? state : null,
      otherFleets: false,
      recordFile: RECORD,
      record: JSON.parse(files.get(RECORD) ?? 'null') as SetupRecord | null,
      variables: { PATH: '/usr/bin' },
      accounts: this.accounts,
      paths: new Set(files.keys()),
      lingers: this.lingers,
      lowestPort: { now: this.lowestPort, atBoot: Number(files.get(PORTS.file)?.split('=')[1] ?? 1_024) },
      daemon: pid === null ? null : { pid, idle: this.running !== 'services', keptBy: null },
      scopeActive: this.running !== 'nothing',
    };
  }

  /** Performs the first `count` actions of a plan, or all. */
  apply({ changes }: SetupPlan, count = Infinity): this {
    for (const action of changes.flatMap(({ actions }) => actions).slice(0, count)) this.#perform(action);
    return this;
  }

  #perform(action: SetupAction): void {
    if (action.kind === 'write') this.files.set(action.path, action.text);
    if (action.kind === 'delete') this.files.delete(action.path);
    if (action.kind === 'keep-version') this.files.set(COMMAND, '');
    if (action.kind === 'end-daemon') this.detached = null;
    if (action.kind === 'end-fleet') [this.started, this.running] = [null, 'nothing'];
    if (action.kind === 'run') this.#run(action.argv, action.input ?? '');
    if (action.kind !== 'unit') return;
    assert.ok(this.files.has(this.unit.file), 'systemd finds the unit');
    if (action.verb === 'stop') this.started = null;
    else if (action.verb === 'restart' || this.started === null) {
      assert.ok(this.detached === null && this.files.has(COMMAND), 'the daemon can start');
      this.started = this.loaded;
      if (this.running === 'nothing') this.running = 'helpers';
    }
  }

  #run(argv: readonly string[], input: string): void {
    const last = argv.at(-1) ?? '';
    if (argv[0] === 'useradd') assert.ok(this.accounts.size < this.accounts.add(last).size, `${last} is new`);
    if (argv[0] === 'userdel') assert.ok(this.accounts.delete(last), `${last} exists`);
    if (argv[0] === 'tee') this.files.set(last, input);
    if (argv[0] === 'rm') this.files.delete(last);
    if (argv[0] === 'sysctl') this.lowestPort = Number(last.split('=')[1]);
    if (argv[0] === 'loginctl') this.lingers = argv.includes('enable-linger');
    if (argv.includes('enable') || argv.includes('disable')) this.enabled = argv.includes('enable');
    if (last === 'daemon-reload') this.loaded = this.files.get(this.unit.file) ?? null;
  }
}

export const countActions = ({ changes }: SetupPlan): number => changes.flatMap(({ actions }) => actions).length;

export const needs = (target: string, some: Partial<BoundNeeds>): BoundNeeds => ({
  target,
  users: [],
  group: null,
  stateRoot: null,
  ports: [],
  ...some,
});
