import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { type Clock, decodeText, type Outcome, ok, refusal, refused, systemTimers, type Timers } from '@idunn/kernel';
import type { AppData } from '../data/app-data.ts';
import type { PostgresInstallation } from '../data/postgres-programs.ts';
import { type Part, part } from '../data/report.ts';
import type { ServerDatabase } from '../data/server-data.ts';
import type { Ladder, Slot } from '../ladder/model.ts';
import { parseLadder } from '../ladder/parse.ts';
import type { ReleaseOperations, WorkloadStore } from '../operations/port.ts';
import type { Floorless } from '../registry/floorless.ts';
import { createRegistry, loadOver, missingFloor, type SlotRegistry, withoutFloor } from '../registry/registry.ts';
import { dataAt } from './data.ts';
import { readBytes, realPath } from './files.ts';
import { fitOfDump, scrubsOnlyService } from './fit.ts';
import { type Floor, type Floors, floorOf, keptAt } from './floor.ts';
import { storesLeftOut, whyNotHere } from './left-out.ts';
import { parsePlaces } from './parse.ts';
import type { FleetPlace, MysqlPlace, PlacesFile, RunsPlace, ServicePlace } from './schema.ts';
import { accountConfig } from './service-account.ts';

export interface PlacesOptions {
  readonly ladder: string;
  /** The path of the places file. `null` for a command that needs none. */
  readonly places: string | null;
  /**
   * Where to find stored baselines that apply whatever the places file says. If set, nothing guarded can be changed
   * unless the ladder has one. A program that omits this is responsible for its own baseline.
   */
  readonly floors?: Floors;
  /**
   * Checks the files that define what runs or what is guarded, before they are read. If it refuses, opening the ladder
   * or the slot's operations fails with that refusal.
   */
  readonly trust?: (paths: readonly string[]) => Promise<Outcome<null>>;
  /** The API server for a service account's credentials. Defaults to the address that every pod knows. */
  readonly ownCluster?: string;
  /** Defaults to the system's clock. */
  readonly clock?: Clock;
  /** Defaults to the system's timers. */
  readonly timers?: Timers;
  /** Creates the operations for an Idunn fleet. Omitted if there is no such driver. */
  readonly fleets?: (place: FleetPlace) => Promise<Outcome<ReleaseOperations>>;
  /**
   * Finds PostgreSQL's programs, given the directories of the places file's fleets. Among those of one version, the
   * first is used. Without any, the programs are those in `/usr/bin`.
   */
  readonly postgresInstallations?: (fleets: readonly string[]) => Promise<readonly PostgresInstallation[]>;
  /** Opens a database of MySQL or MariaDB. This package has no driver for them. */
  readonly mysqlDatabases?: (place: MysqlPlace) => Promise<ServerDatabase>;
}

/** A ladder with what runs its slots and where their data is. */
export interface OpenLadder {
  readonly registry: SlotRegistry;
  /** True if a separate baseline backs the guard. Otherwise only the ladder file defines it. */
  readonly hasBaseline: boolean;
  /** Set if guarded slots are locked until a baseline is stored. Includes the path to store it at. */
  readonly floorless: Floorless | null;
  /** Messages for the operator about storing the baseline. */
  readonly notes: readonly string[];
  /** The audit log; `null` without a places file, and then nothing may be changed. */
  readonly audit: string | null;
  /**
   * The slot's operations, which the caller must still guard. Refused as `place-missing` if the places file does not
   * say what runs the slot.
   */
  operations(slot: Slot): Promise<Outcome<ReleaseOperations>>;
  data(slot: Slot): Promise<Outcome<AppData>>;
  /** The service of a fleet that the places file names for copies. */
  service?(slot: Slot): ServicePlace | undefined;
  /** The other stores of the service whose data the slot names. Only a fleet knows them. */
  leftOut(slot: Slot): Promise<readonly Part[]>;
  /** Refuses a dump of the slot `from` that this slot cannot take. Returns the dump's stores that it would not get. */
  fit?(slot: Slot, dump: { readonly from: string; readonly staging: string }): Outcome<readonly Part[]>;
}

/** Reads both files and whatever they name; connects to nothing until operations or data are asked for. */
export async function openLadder(options: PlacesOptions): Promise<Outcome<OpenLadder>> {
  const floors = (options.floors?.directories ?? []).map((directory) => keptAt(directory, options.ladder));
  const filesTrusted = await options.trust?.([
    options.ladder,
    ...(options.places === null ? [] : [options.places]),
    ...floors,
  ]);
  if (filesTrusted?.ok === false) return filesTrusted;

  const ladder = await readLadder(options.ladder);
  if (!ladder.ok) return ladder;
  const places = options.places === null ? ok(null) : await readPlaces(options.places, ladder.value, options);
  if (!places.ok) return places;

  const baselineTrusted = await options.trust?.(places.value?.baseline === undefined ? [] : [places.value.baseline]);
  if (baselineTrusted?.ok === false) return baselineTrusted;
  const floor = await floorOf(options.ladder, places.value?.baseline, options.floors);
  if (!floor.ok) return floor;
  const registry = registryOf(ladder.value, floor.value, places.value?.demotions, options);
  if (!registry.ok) return registry;

  const connections = new Map<string, Promise<Outcome<ReleaseOperations>>>();
  const place = (slot: Slot) => places.value?.slots[slot.name];

  const operations = (slot: Slot): Promise<Outcome<ReleaseOperations>> => {
    const runs = place(slot)?.runs;
    if (runs === undefined) return Promise.resolve(missing(slot, 'runs'));
    const connection = connections.get(slot.name) ?? connect(runs, options);
    connections.set(slot.name, connection);
    return connection;
  };

  /** Lists the stores of a slot's workloads. Only an Idunn fleet knows them, so other slots get an empty list. */
  async function storesOf(slot: Slot): Promise<Outcome<readonly WorkloadStore[]>> {
    if (place(slot)?.runs?.kind !== 'idunn') return ok([]);
    const driver = await operations(slot);
    return driver.ok ? ((await driver.value.stores?.(slot)) ?? ok([])) : driver;
  }

  const fleets = Object.values(places.value?.slots ?? {}).flatMap(({ runs }) =>
    runs?.kind === 'idunn' ? runs.fleet : [],
  );
  const installations = async () => (await options.postgresInstallations?.(fleets)) ?? [];
  const { mysqlDatabases = () => Promise.reject(new Error('this program has no driver for MySQL')) } = options;

  return ok({
    registry: registry.value,
    hasBaseline: floor.value.baselines.length > 0,
    floorless: missingFloor(registry.value),
    notes: floor.value.notes,
    audit: places.value?.audit ?? null,
    operations,
    service: (slot) => place(slot)?.service,
    async data(slot) {
      const dataPlace = place(slot)?.data;
      if (dataPlace === undefined) return missing(slot, 'data');
      const stores = await storesOf(slot);
      const moved = stores.ok ? whyNotHere(dataPlace, stores.value) : null;
      if (moved !== null) return refused(moved);
      const driver = dataPlace.standstill === 'sleep' ? await operations(slot) : ok(null);
      return driver.ok ? ok(await dataAt(dataPlace, driver.value, { installations, mysqlDatabases })) : driver;
    },
    fit(slot, { from, staging }) {
      const { data, service } = place(slot) ?? {};
      if (data === undefined) return missing(slot, 'data');
      if (from === slot.name || !scrubsOnlyService(data, service)) return fitOfDump(slot.name, data, staging);
      const reason = `${slot.name} would get the data unscrubbed: the scrub of its service runs only in a copy.`;
      const remedy = `Add neutralise under slots.${slot.name}.data, or run idunn ladder copy ${from} ${slot.name}.`;
      return refused(refusal('place-missing', reason, { remedy }));
    },
    async leftOut(slot) {
      const data = place(slot)?.data;
      if (data === undefined) return [];
      const stores = await storesOf(slot);
      return stores.ok ? storesLeftOut(data, stores.value) : [part.unknown('other stores', stores.refusal.reason)];
    },
  });
}

async function connect(runs: RunsPlace, options: PlacesOptions): Promise<Outcome<ReleaseOperations>> {
  const trusted = await options.trust?.(filesToTrust(runs));
  if (trusted?.ok === false) return trusted;
  switch (runs.kind) {
    case 'idunn': {
      if (options.fleets !== undefined) return options.fleets(runs);
      return refused(refusal('place-missing', `Nothing here operates the fleet ${runs.fleet}.`));
    }
    case 'kubernetes': {
      const isServiceAccount = statSync(runs.kubeconfig, { throwIfNoEntry: false })?.isDirectory() === true;
      const kubeconfig = isServiceAccount ? ok(accountConfig(options.ownCluster)) : await readConfig(runs.kubeconfig);
      if (!kubeconfig.ok) return kubeconfig;
      const directory = isServiceAccount ? runs.kubeconfig : dirname(runs.kubeconfig);
      const { connectCluster, kubernetesOperations } = await import('../kubernetes/index.ts');
      const { clock, timers = systemTimers } = options;
      const context = runs.context === undefined ? {} : { context: runs.context };
      const api = await connectCluster({ kubeconfig: kubeconfig.value, directory, timers, ...context });
      if (!api.ok) return api;
      const ingress = runs.ingress_class === undefined ? {} : { ingressClass: runs.ingress_class };
      return ok(
        kubernetesOperations({
          api: api.value,
          ...(clock && { clock }),
          timers,
          conflicts: runs.conflicts,
          ...ingress,
        }),
      );
    }
  }
}

const filesToTrust = (runs: RunsPlace): readonly string[] =>
  runs.kind === 'kubernetes'
    ? [runs.kubeconfig]
    : [resolve(runs.fleet, 'fleet.toml'), ...(runs.authorizer === undefined ? [] : [runs.authorizer])];

async function readConfig(file: string): Promise<Outcome<string>> {
  const source = await readBytes(file);
  if (!source.ok) return source;
  const kubeconfig = decodeText(source.value);
  if ('text' in kubeconfig) return ok(kubeconfig.text);
  const { line, column, because } = kubeconfig.fault;
  return refused(refusal('kubeconfig-unusable', `${file}:${line}:${column}: ${because}.`));
}

function registryOf(
  ladder: Ladder,
  { baselines }: Floor,
  demotions: PlacesFile['demotions'] | undefined,
  { floors, ladder: file }: PlacesOptions,
): Outcome<SlotRegistry> {
  if (baselines.length > 0) return loadOver(baselines, ladder, demotions);
  const registry = createRegistry(ladder.slots, ladder.meta);
  if (!registry.ok || floors === undefined) return registry;
  return ok(withoutFloor(registry.value, { ladder: file, floor: keptAt(floors.directories[0], file) }));
}

async function readLadder(file: string): Promise<Outcome<Ladder>> {
  const source = await readBytes(file);
  return source.ok ? parseLadder(source.value, file) : source;
}

/** Reads the places file, and makes the paths in it absolute. */
async function readPlaces(file: string, ladder: Ladder, { trust }: PlacesOptions): Promise<Outcome<PlacesFile>> {
  const source = await readBytes(file);
  if (!source.ok) return source;
  // `trust` also checks the links on a path, so do not resolve them first.
  const follow = trust === undefined ? realPath : (path: string) => path;
  return parsePlaces(source.value, file, ladder, (path) => follow(resolve(dirname(file), path)));
}

const missing = (slot: Slot, what: 'runs' | 'data'): Outcome<never> =>
  refused(refusal('place-missing', `The places file has no ${what} for ${slot.name}.`));
