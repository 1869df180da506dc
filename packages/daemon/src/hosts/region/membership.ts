import type { Socket } from 'node:net';
import type { EngineApi, HomePort, Requester } from '@idunn/authority';
import type { DeepReadonly, RegionAnswer, RegionEventAnswer, RegionRequest, RouteMaintenance } from '@idunn/client';
import type { RegionSettings } from '@idunn/config';
import type { RegionTraffic } from '@idunn/host';
import type { Outcome } from '@idunn/kernel';
import type { Region } from '@idunn/region';
import type { CopiesDriver } from '@idunn/replication/copies';
import type { PackageService } from '@idunn/replication/packages';
import type { S3Bucket } from '@idunn/replication/s3';
import type { CallName } from '@idunn/schemas/calls';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { BuildStatusApi } from '../../access/api/build-status.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import type { Peers } from './peers.ts';

/** `add-service` edits bindings and deploys, which needs the whole API. */
export type MemberRequest = Exclude<RegionRequest, { action: 'add-service' }>;

export interface RegionDeps {
  readonly context: DaemonContext;
  readonly drivers: Drivers;
  readonly engine: EngineApi;
  /** The last measurement of each service that is up. */
  readonly usage: () => Iterable<readonly [service: string, current: { readonly memoryBytes?: number }]>;
  readonly requester: (socket: Socket) => Promise<string>;
  /** Makes a server that gives the other members this daemon's API. */
  readonly memberGate: () => Promise<FastifyInstance>;
  readonly emit: (event: DeepReadonly<RegionEventAnswer>) => void;
}

/** Holds the daemon's current membership, which a join or a leave replaces. */
export interface MembershipSlot {
  membership(): Outcome<RegionMembership>;
  inTurn<T>(change: () => Promise<T>): Promise<T>;
  open(): Promise<void>;
  close(): Promise<void>;
}

/** The components of this machine's membership in a region. */
export interface RegionMembership {
  /** The settings at the time the membership was created. */
  readonly settings: RegionSettings;
  readonly region: Region;
  readonly bucket: S3Bucket;
  readonly copies: CopiesDriver;
  readonly packages: PackageService;
  readonly traffic: RegionTraffic;
  readonly peers: Peers;
  readonly forwarder: {
    homeOf(service: string): { readonly member: string; readonly peers: Peers } | null;
    answer(request: FastifyRequest, reply: FastifyReply): Promise<boolean>;
    noteCommand(name: CallName, request: FastifyRequest): Promise<Outcome<unknown>>;
    cut(): void;
  };
  /** Like the region's own, but also chooses the first home of a new service. */
  readonly announce: Region['home']['announce'];
  readonly others: Required<HomePort>['others'];
  /** Like the machine's own, but for a service of the region it holds on every member. */
  readonly setMaintenance: (service: string, on: boolean, by: Requester) => Promise<Outcome<RouteMaintenance>>;
  view(): DeepReadonly<RegionAnswer>;
  /** Like `view`, but reads the bucket and queries the routers first. */
  look(): Promise<DeepReadonly<RegionAnswer>>;
  /** Extends this machine's builds to the region's. `isForMember`: the caller asks the other members itself. */
  readonly buildStatusApi: (here: BuildStatusApi, by: Requester, isForMember: boolean) => BuildStatusApi;
  /** Removes this machine's copies of the other members' static sites. */
  dropSites(): Promise<void>;
  /** Clears the alarms that the copiers raised for a service. */
  dismissAlarms(service: string): void;
  /** The SQLite write-ahead log files of each service whose home is this machine. */
  logs(): Promise<ReadonlyMap<string, readonly string[]>>;
  start(): Promise<void>;
  /** Waits, for a few seconds at most, until the other members can see this machine. */
  firstBeat(): Promise<void>;
  /**
   * Called when the fleet goes down. Waits for the claims to record that, uploads the remaining data, and ends the
   * copiers.
   */
  end(): Promise<void>;
  stop(): Promise<void>;
}
