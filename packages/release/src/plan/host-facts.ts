import { dirname } from 'node:path';
import type { Digest, Evidence, Refusal } from '@idunn/kernel';
import type { Untrusted } from '@idunn/kernel/ownership';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { type Fleet, fleetOn, ownDirectories } from '../fleet/fleet.ts';
import { readersOf } from '../fleet/readers.ts';
import type { ListenAddress, RouteContract } from '../model/plan.ts';
import { rulesOf } from '../proxies/check.ts';
import { siteDirectories } from './site-places.ts';

/** What planning has to know about the machine, asked before anything is fetched (F1). Absolute paths. */
export interface HostQuestions {
  readonly target: string;
  /** Files whose digest becomes part of the plan. */
  readonly interpreters: readonly string[];
  /** Files that only have to be there and executable. */
  readonly programs: readonly string[];
  readonly secrets: readonly string[];
  readonly directories: readonly string[];
  /** What steps and the workload are to be shown; it has to be there. */
  readonly mounts: readonly string[];
  /** What steps and the workload are to be passed. */
  readonly devices?: readonly string[];
  /** The directory whose file system must have the room that a recipe asks for. */
  readonly disk?: string;
  /** Logins. */
  readonly users: readonly string[];
  /** Users and groups by name; those of every target's workload, and who may read, because no two may be the same. */
  readonly accounts?: readonly string[];
  readonly groups?: readonly string[];
  /** A state root that root is to give to the users of a workload. */
  readonly givenRoots?: readonly string[];
  /** Where the route is to listen. */
  readonly listen?: readonly ListenAddress[];
  /** The route that is to listen there. The driver that carries it may hold the address already. */
  readonly route?: Pick<RouteContract, 'name' | 'proxy'>;
  /** Whether bubblewrap works. Rehearsals need it, and so do the scratch paths of a recipe that is not read yet. */
  readonly sandbox?: boolean;
}

/** Why nobody of ours can listen on an address. */
export interface Bar {
  readonly kind: 'taken' | 'forbidden';
  readonly because: string;
}

/** The machine's answers, by path. */
export interface HostFacts {
  /** Absent on Linux. */
  readonly platform?: 'windows';
  readonly interpreters: Readonly<Record<string, Evidence<Digest>>>;
  readonly programs: Readonly<Record<string, Evidence<'executable' | 'not-executable'>>>;
  readonly secrets: Readonly<Record<string, Evidence<'private' | 'readable-by-others' | 'not-a-file' | 'link'>>>;
  readonly directories: Readonly<Record<string, Evidence<Lineage>>>;
  readonly mounts: Readonly<Record<string, Evidence<Lineage>>>;
  readonly devices?: Readonly<Record<string, Evidence<'character-device' | 'other'>>>;
  /** Thousandths of a core that programs can use. */
  readonly cpuMillis?: number;
  readonly disk?: { readonly path: string; readonly freeBytes: Evidence<number> };
  /** The uid of each login. */
  readonly users: Readonly<Record<string, Evidence<number>>>;
  /** Absent where none was asked for. */
  readonly accounts?: Readonly<Record<string, Evidence<{ readonly uid: number; readonly gid: number }>>>;
  readonly groups?: Readonly<Record<string, Evidence<{ readonly gid: number }>>>;
  /** What keeps the router from an address, as `HOST:PORT`; absent where nobody asked. */
  readonly barred?: Readonly<Record<string, Bar | null>>;
  /** Whether the end of every process of a program can be proven, by control groups; absent: nobody asked. */
  readonly endsProvable?: boolean;
  /** Of each secret and given state root: where another user could exchange it; `null`: nowhere. */
  readonly untrusted?: Readonly<Record<string, Evidence<Untrusted | null>>>;
  /** The user that Idunn runs as. */
  readonly uid?: number;
  /** What keeps rehearsals from a sandbox of their own; `null`: nothing. Absent where nobody asked. */
  readonly unconfined?: Pick<Refusal, 'reason' | 'remedy'> | null;
  /** The secrets whose values came from another machine of the region, by name. */
  readonly carried?: readonly string[];
  /** Only of another machine: what its owner has not granted, and what was therefore not looked at. */
  readonly ungranted?: Refusal;
  readonly signer: Evidence<{ readonly keyId: string; readonly publicKey: string }>;
}

/**
 * A directory and those around it, itself first: one identity each, made of device and inode, or for a part that does
 * not exist yet of the identity above it and the name. Links and mounts are followed, so one directory has one
 * identity however it is reached.
 */
export type Lineage = readonly string[];

/** All that must be asked for one binding; the state roots of its machine are compared with its own. */
export function hostQuestions(whole: Fleet, { binding }: BindingDocument): HostQuestions {
  const fleet = fleetOn(whole, binding.node);
  const disk = binding.state?.root ?? (fleet.isElsewhere === true ? undefined : fleet.directories.releases);
  const confined = [...Object.values(binding.runner), binding.workload];
  const mounts = confined.flatMap(({ mount }) => mount.map(({ source }) => source));
  const all = [...fleet.bindings.values()].map((other) => other.binding);
  const stewards = all.flatMap(({ steward }) => (steward === undefined ? [] : [dirname(steward.store)]));
  const alone = binding.state === undefined && binding.steward === undefined && mounts.length === 0;
  const roots = alone ? [] : [...all.flatMap(({ state }) => state?.root ?? []), ...stewards];
  const around = alone ? [] : [...roots, ...ownDirectories(fleet).map(([, path]) => path)];
  const { route } = binding;
  const proxy = route && rulesOf(route)?.contract(route);
  return {
    target: binding.target,
    interpreters: Object.values(binding.interpreter).flatMap(({ path }) => path ?? []),
    programs: [
      ...Object.values(binding.runner).flatMap((runner) => Object.values(hostProgramsOf(runner))),
      ...Object.values(binding.secret).flatMap(({ command }) => command?.[0] ?? []),
    ],
    secrets: Object.values(binding.secret).flatMap(({ file }) => file ?? []),
    directories: [...new Set([...around, ...siteDirectories(fleet, binding)])],
    mounts,
    devices: confined.flatMap(({ devices }) => devices),
    ...(disk === undefined ? {} : { disk }),
    users: binding.steward === undefined ? [] : [binding.steward.user],
    listen: listenAddresses(binding),
    ...(route && { route: { name: route.name ?? binding.target, ...(proxy && { proxy }) } }),
    sandbox: true,
    ...(binding.workload.user === undefined && binding.workload.driver !== 'systemd'
      ? {}
      : {
          accounts: [
            ...[...fleet.bindings.values()].flatMap((other) => usersOf(other.binding)),
            ...readersOf(fleet.source.reader),
          ],
          groups: groupsOf(binding),
          givenRoots: binding.state === undefined ? [] : [binding.state.root],
        }),
  };
}

/** A container's programs are in its image. */
export const hostProgramsOf = ({ kind, allowed_programs }: Binding['runner'][string]): Record<string, string> =>
  kind === 'container' ? {} : allowed_programs;

/** The users of a binding's workload, first the one that is always there. */
export const usersOf = ({ workload: { user, alternate_user: other } }: Binding): readonly string[] =>
  [user, other].filter((name) => name !== undefined);

const groupsOf = ({ workload: { group }, state }: Binding): readonly string[] =>
  [group, state?.group?.name].filter((name) => name !== undefined);

const listenAddresses = ({ route }: Binding): readonly ListenAddress[] =>
  [route?.listen, route?.redirect].filter((address) => address !== undefined);

export const addressName = ({ host, port }: ListenAddress): string => `${host}:${port}`;
