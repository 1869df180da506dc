import type { EngineApi } from '@idunn/authority';
import type { DeepReadonly, RegionAnswer, RegionEventAnswer } from '@idunn/client';
import type { CopiesDriver } from '@idunn/drivers/copies';
import type { S3Bucket } from '@idunn/drivers/s3';
import type { Outcome } from '@idunn/kernel';
import type { Region } from '@idunn/region';
import type { RegionSettings } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import type { Drivers } from '../drivers.ts';
import type { PackageService } from './packages.ts';
import type { RegionTraffic } from './traffic.ts';

export interface RegionDeps {
  readonly context: DaemonContext;
  readonly drivers: Drivers;
  readonly engine: EngineApi;
  readonly emit: (event: DeepReadonly<RegionEventAnswer>) => void;
}

/** The daemon's place for its membership, as a join and a leave change it. */
export interface MembershipSlot {
  membership(): Outcome<RegionMembership>;
  inTurn<T>(change: () => Promise<T>): Promise<T>;
  open(): Promise<void>;
  close(): Promise<void>;
}

/** This machine's part in a region, put together. */
export interface RegionMembership {
  /** As they were when it was put together. */
  readonly settings: RegionSettings;
  readonly region: Region;
  readonly bucket: S3Bucket;
  readonly copies: CopiesDriver;
  readonly packages: PackageService;
  readonly traffic: RegionTraffic;
  view(): DeepReadonly<RegionAnswer>;
  /** Reads the bucket and asks the routers first. */
  look(): Promise<DeepReadonly<RegionAnswer>>;
  /** Takes back what the copiers said a person must know of a service. */
  dismissAlarms(service: string): void;
  /** The files of SQLite's logs, for each service whose home this is. */
  logs(): Promise<ReadonlyMap<string, readonly string[]>>;
  start(): Promise<void>;
  /** Waits a few seconds at most until the others can see this machine. */
  firstBeat(): Promise<void>;
  /** The fleet goes down: lets the claims say so, stores what is left, and ends the copiers. */
  end(): Promise<void>;
  stop(): Promise<void>;
}
