import type { ListenAddress, RouteContract } from '@idunn/config';
import type { AccessBatches, AccessChoice, AcmeDriver, RouteSettings, SampledLogin } from '@idunn/drivers';
import type { Digest, Evidence, Outcome, SealedBox } from '@idunn/kernel';
import type { PortAccess } from '@idunn/release';
import type { DriverTrial } from '@idunn/system';
import type { HostCheck } from '../doctor/checks.ts';

/** Reads what carries a machine's traffic. It changes nothing. */
export interface TrafficPort {
  /** The paths are not redacted. */
  accessLog(target: string, choice: AccessChoice, signal: AbortSignal): AccessBatches;
  /**
   * The router's sample of the target's logged-in requests, `absent` if it keeps none. The credentials may go only to a
   * copy of that target (S1). An older agent lacks this call.
   */
  logins?(target: string): Promise<Evidence<readonly SampledLogin[]>>;
  /** Lines of `idunn doctor` about the router, the file server and the firewall, as far as they are in use. */
  checks(): Promise<readonly HostCheck[]>;
  /** Checks that the route's proxy is there and can carry it. */
  tryProxy(route: RouteContract): Promise<DriverTrial>;
  tryFirewall(): Promise<DriverTrial>;
  /** Reads the firewall's rules for these addresses. `isMarked` is `route.firewall`. Absent on an older agent. */
  portAccess?(addresses: readonly ListenAddress[], isMarked: boolean, protocol?: 'udp'): Promise<readonly PortAccess[]>;
  /** The public ports at which a target's containers do not see their clients' addresses. Absent on an older agent. */
  hidingPorts?(target: string): Promise<Outcome<readonly number[]>>;
}

/** The certificates that a machine obtains by ACME. The daemon decides when to order. */
export interface CertificatePort extends Pick<AcmeDriver, 'names' | 'read' | 'order' | 'noteFailure' | 'remove'> {
  /** A certificate with its key, encrypted to another machine's public key. Absent on an older agent. */
  send?(name: string, recipient: string): Promise<SealedBox | null>;
  /**
   * Stores the certificate that `send` returned, unless the machine's own is valid at least as long. Returns whether it
   * was stored.
   */
  receive?(name: string, box: SealedBox): Promise<boolean>;
  /** Makes the router read every certificate file again. */
  reload(): Promise<Outcome<'reloaded'>>;
  /** The machine's addresses other than loopback. They help an operator whose DNS record is wrong. */
  addresses(): Promise<readonly string[]>;
}

/** An error page in an installed release. `path` is relative to the release's directory. */
export interface ErrorPageFile {
  readonly name: string;
  readonly release: Digest;
  readonly path: string;
  readonly digest: Digest;
}

/** The settings of a target's route that apply whichever build serves. */
export interface WantedRouteSettings
  extends Pick<
    RouteSettings,
    'maintenance' | 'accessLog' | 'noindex' | 'compress' | 'realIp' | 'sampleLogins' | 'sleep' | 'visitors'
  > {
  readonly pages?: readonly ErrorPageFile[];
}

export interface RouteSettingsPort {
  /** Stores the settings and makes the router read them. If only the router fails, the settings stay stored. */
  apply(target: string, wanted: WantedRouteSettings): Promise<Outcome<'applied'>>;
}
