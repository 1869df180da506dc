import type { HomePort } from '@idunn/authority';
import type { Clock, Ids, Outcome, RecordStore, Timers } from '@idunn/kernel';
import type { Applicant } from '../decisions/membership.ts';
import type { Offer } from '../model/beat.ts';
import type { Claim } from '../model/claim.ts';
import type { EndRecord } from '../model/ended.ts';
import type { Needs } from '../model/field-schemas.ts';
import type { RegionMember } from '../model/member.ts';
import type { RegionView } from '../model/view.ts';
import type { Bucket } from './bucket.ts';
import type { MoveEvent, Trouble } from './claims.ts';
import type { Copies } from './copies.ts';
import type { MachineEnd, MachineGroup, Scale } from './machine-end.ts';
import type { OwnRestrictions, RestrictionsRead } from './restrictions.ts';
import type { SeenMember } from './roster.ts';
import type { Packages, Services } from './services.ts';
import type { SiteCopies } from './site-copies.ts';
import type { Traffic } from './traffic.ts';

/** This machine, as the region needs it. */
export interface ThisMachine {
  /** Called before each beat. `asked` is everything that the region's claims name. */
  offer(asked: Pick<Needs, 'interpreters' | 'users'>): Promise<Omit<Offer, 'updating'>>;
  /** Whether the fleet's freeze is engaged, or cannot be read (I8). */
  isFrozen(): Promise<boolean>;
  /** Whether a service is known to have data here that no move takes along. */
  hasOwnData(service: string): boolean;
}

export interface RegionPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
  /** Must be opened with `REGION_RECORD_KINDS`. */
  readonly store: RecordStore;
  readonly bucket: Bucket;
  readonly copies: Copies;
  readonly services: Services;
  readonly packages: Packages;
  readonly traffic: Traffic;
  /** Without this port, the member passes the requests of a site to its home. */
  readonly sites?: SiteCopies;
  readonly machine: ThisMachine;
  readonly restrictions: OwnRestrictions;
}

/** All but `self` and `group` are read at each use, so they may be getters that follow fleet.toml. */
export interface RegionOptions {
  readonly self: Applicant;
  /**
   * Without this, only an operator can prove an end. `pauseMs` is the pause between ending two machines, 10 min by
   * default.
   */
  readonly end?: { readonly driver: MachineEnd; readonly afterMs: number; readonly pauseMs?: number } | undefined;
  readonly rebalance?: 'auto' | 'manual';
  readonly scale?: { readonly driver: Scale; readonly least: number } | undefined;
  /** If set, this is used instead of `scale`. */
  readonly group?: MachineGroup | undefined;
}

export type MemberEvent = { readonly machine: string } & (
  | { readonly event: 'machine-silent' | 'machine-back' | 'end-asked' | 'displaced' }
  | { readonly event: 'grow-asked' | 'shrink-begun' | 'shrink-withdrawn' | 'shrink-asked' }
  | { readonly event: 'machine-forgotten' }
  | { readonly event: 'machine-drained'; readonly detail: string }
  | { readonly event: 'machine-ended'; readonly run: string; readonly ended: NonNullable<EndRecord['ended']> }
);
/** Only the events about a service have the field `service`. */
export type RegionEvent = MoveEvent | MemberEvent;

export interface PlannedMove {
  readonly service: string;
  /** The stamp that the service leaves. The move is done when the view shows a higher stamp and `moved`. */
  readonly stamp: number;
  readonly from: string;
  /** The best destination at present. `null` if no machine is eligible, and the service stays. */
  readonly to: string | null;
}

/** What an operator reviews before declaring that a machine is off. */
export interface EndFacts {
  readonly machine: string;
  /** The machine's boots that have no end proof. */
  readonly runs: readonly string[];
  /** The `write` id of the machine's last beat. */
  readonly beat: string | null;
  readonly silentForMs: number;
  /** Whether the machine's router still answers, which shows that the machine is running. */
  readonly routerAnswers: boolean;
  readonly services: readonly string[];
}

/** One machine's part in a region. Commands only record a request and return. The view shows the result. */
export interface Region {
  readonly home: Required<Omit<HomePort, 'others'>>;
  /** Reads this machine's own records, without waiting for the bucket. */
  start(): Promise<void>;
  stop(): Promise<void>;

  /** The format that every member reads. It is 1 until the bucket has answered. */
  floor(): number;
  /** These read from the local copy. */
  members(): readonly RegionMember[];
  peers(): readonly SeenMember[];
  claims(): readonly Claim[];
  view(): RegionView;
  /** Reads the bucket and queries the routers first, for at most 3 s. Only this view can report `moved`. */
  look(): Promise<RegionView>;
  /** Resolves when no move of this machine holds requests, or after `withinMs`. Work that can wait calls it first. */
  afterCuts(withinMs: number): Promise<void>;
  troubles(): readonly Trouble[];
  subscribe(listener: (event: RegionEvent) => void): void;
  /** Calls `listener` about once a second, when `view` and `troubles` may have changed. */
  watch(listener: () => void): void;

  /** Exchanges revocations, freezes and policies with the bucket now. */
  syncRestrictions(): Promise<Outcome<RestrictionsRead>>;

  /** Call it before this machine takes a command. Refused if another member was given the same command (I12). */
  noteOperation(service: string, id: string): Promise<Outcome<'noted'>>;

  /** For a minute, this machine takes a static site whose home is silent, because an operator wants to change it. */
  askForSite(service: string): void;

  drain(machine: string): Promise<Outcome<readonly PlannedMove[]>>;
  endDrain(machine: string): Promise<Outcome<'active'>>;
  /**
   * `to: null` picks the best machine. Naming the service's home cancels a requested move, and returns `to` = `from`.
   */
  move(service: string, to: string | null): Promise<Outcome<PlannedMove>>;
  rebalance(options: { readonly dryRun: boolean }): Promise<Outcome<readonly PlannedMove[]>>;
  endFacts(machine: string): Promise<Outcome<EndFacts>>;
  /** An operator's declaration, based on those facts. It is refused if the machine has sent a beat or booted since. */
  declareEnded(facts: Pick<EndFacts, 'machine' | 'runs' | 'beat'>, by: string): Promise<Outcome<'ended'>>;
  /** Refused while a claim names a boot of the machine that has not ended. */
  leave(machine: string): Promise<Outcome<'left'>>;
  /** Deletes the data that this machine kept of a service. */
  dismiss(service: string): Promise<Outcome<'dismissed'>>;
  /** Until the daemon starts again, this machine takes part in no move. Refused while one is open here. */
  beginUpdate(): Promise<Outcome<'begun'>>;
  /**
   * Raises the format that every member reads (the floor) to this version's format, and returns it. Refused while a
   * member may run an older version.
   */
  raiseFloor(): Promise<Outcome<number>>;
}
