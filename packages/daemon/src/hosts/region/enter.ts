// Creates or joins a region, and makes the codes with which other machines join.

import { once } from 'node:events';
import { createServer } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import type { RegionJoined, RegionRequest } from '@idunn/client';
import { addressOf, type RegionSettings, regionAddress, regionSettings } from '@idunn/config';
import { withTableValues } from '@idunn/config/toml';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { foundRegion, joinRegion } from '@idunn/region';
import { ec2Identity, instanceOf } from '@idunn/replication/machine-end';
import {
  areKeysOutdated,
  createRegionKey,
  credentialsFileIn,
  forgetLeft,
  type RegionKey,
  readRegionKey,
  readRegionKeys,
  writeCredentials,
  writeRegionKey,
} from '@idunn/replication/packages';
import {
  type BucketSettings,
  createBucket,
  credentialsText,
  parseBucketUrl,
  parseCredentials,
  RACE_AT_INIT,
  readCredentialsFile,
} from '@idunn/replication/s3';
import type { DaemonContext } from '../../core/context.ts';
import { findAddress } from './address.ts';
import { acmeSettings, adoptAcme, readCaFile, writeCaFile } from './authorities.ts';
import { codeOf, type Invitation, readCode } from './code.ts';
import { changeFleetFile } from './fleet-file.ts';
import { awsOf, confirmedApplicant } from './identity.ts';
import { bucketSettings } from './settings.ts';

type Entering = Extract<RegionRequest, { action: 'init' | 'join' }>;

interface ParsedRequest
  extends Pick<BucketSettings, 'url' | 'credentials'>,
    Pick<Invitation, 'peer' | 'bucketCa' | 'acme'> {
  readonly name: string;
  /** The current key first. Empty if this machine creates the region. */
  readonly keys: readonly RegionKey[];
  readonly autoScalingGroup: string | undefined;
}

const LAST_NAME_NUMBER = 9;

const OUTDATED_CODE: Outcome<never> = refused(
  refusal('region-code-invalid', 'The code is from before the last idunn region rekey, so it opens no secret.', {
    remedy: 'Use a code from after that. idunn region code prints it on a member.',
  }),
);

/**
 * Makes this machine a member, and writes `[region]`. Tests everything before writing anything. A retry resumes from
 * any step: the keys are written first, then the member's record, and fleet.toml last.
 */
export async function enter(context: DaemonContext, request: Entering): Promise<Outcome<RegionJoined>> {
  let entered = await enterAs(context, request);
  if (request.action !== 'join' || request.isAlone !== true || request.machine !== undefined) return entered;
  // A replacement often has the old machine's host name. Under it, it would pass for that one's next boot (R2).
  for (
    let number = 2;
    number <= LAST_NAME_NUMBER && !entered.ok && entered.refusal.code === 'member-exists';
    number++
  ) {
    entered = await enterAs(context, { ...request, machine: `${nameOfHost().slice(0, 60)}-${number}` });
  }
  return entered;
}

async function enterAs(context: DaemonContext, request: Entering): Promise<Outcome<RegionJoined>> {
  const { fleet } = await context.fleet.read();
  const { state } = context.directories;
  const parsed = parseRequest(request, fleet.id, fleet.region);
  if (!parsed.ok) return parsed;
  const { name, url, credentials, autoScalingGroup, peer, bucketCa, acme } = parsed.value;
  const location = parseBucketUrl(url);
  if (!location.ok) return location;

  const given = request.address === 'auto' ? fleet.region?.address : request.address;
  const isAlone = autoScalingGroup === undefined && (request.action === 'init' || request.isAlone === true);
  const chosen = given === undefined ? findAddress(networkInterfaces(), peer, isAlone) : ok(given);
  if (!chosen.ok) return chosen;
  const address = regionAddress(chosen.value);
  if (address === null) return badAddress(`${chosen.value} is no IP address of a private network.`);

  const file =
    credentials === 'instance-role' ? null : 'file' in credentials ? credentials.file : credentialsFileIn(state);
  const named = request.machine ?? fleet.region?.machine;
  const machine = named === undefined ? await defaultName(context, parsed.value) : ok(named);
  if (!machine.ok) return machine;
  const takesCa = bucketCa && request.caFile === undefined && fleet.region === undefined;
  const caFile = takesCa ? await writeCaFile(context, 'bucket', bucketCa) : ok(request.caFile);
  if (!caFile.ok) return caFile;

  const change = await changeFleetFile(context.fleet.directory, (text) =>
    withTableValues(text, 'region', {
      name,
      machine: machine.value,
      bucket: url,
      credentials_file: file,
      credentials: file === null ? 'instance-role' : null,
      ...(caFile.value === undefined ? {} : { ca_file: caFile.value }),
      address: chosen.value,
      ...(autoScalingGroup === undefined ? {} : { auto_scaling_group: autoScalingGroup }),
    }),
  );
  if (!change.ok) return change;

  if (change.value.fleet.region === undefined) throw new TypeError('[region] was just written');
  const settings = regionSettings(change.value.fleet.region);
  const fits = fleet.region === undefined ? await canListen(address) : isSameMember(fleet.region, settings);
  if (!fits.ok) return fits;
  const self = await confirmedApplicant(context, settings);
  if (!self.ok) return self;

  const bucket = await createBucket({ ...bucketSettings(context, settings), credentials });
  if (!bucket.ok) return bucket;
  using cleanup = new DisposableStack();
  cleanup.defer(() => bucket.value.close());
  const tested = await bucket.value.test(RACE_AT_INIT);
  if (!tested.ok) return tested;
  const isNewcomer = request.action === 'join' && fleet.region === undefined;
  const isOutdated = isNewcomer ? await areKeysOutdated(bucket.value, parsed.value.keys) : ok(false);
  if (!isOutdated.ok) return isOutdated;
  if (isOutdated.value) return OUTDATED_CODE;

  const saved = await saveKeys(state, parsed.value, fleet.region !== undefined);
  if (!saved.ok) return saved;
  await forgetLeft(state);
  const ports = { ...context.machine, bucket: bucket.value };
  const isFounding = request.action === 'init' && fleet.region === undefined;
  const member = await (isFounding ? foundRegion(ports, name, self.value) : joinRegion(ports, self.value));
  // A `[region]` that was written by hand may name a region that does not exist yet. `init` then creates it.
  const isAbsent = !member.ok && member.refusal.code === 'region-absent' && request.action === 'init';
  const joined = isAbsent ? await foundRegion(ports, name, self.value) : member;
  if (!joined.ok) return joined;

  const written = await change.value.write();
  if (!written.ok) return written;
  await context.fleet.read();
  const adopted = acme === undefined ? ok(null) : await adoptAcme(context, acme);
  if (!adopted.ok) return adopted;
  const code = request.action === 'init' ? await invite(context, settings) : ok(null);
  if (!code.ok) return code;
  const where = { name, machine: settings.machine, address, bucket: url, file: change.value.file };
  return ok({ schema: 'idunn.region-joined/v1', ...where, tested: tested.value, code: code.value });
}

/** Creates the code with which another machine joins. */
export async function invite(context: DaemonContext, settings: RegionSettings): Promise<Outcome<string>> {
  const { name, bucket, credentials, autoScalingGroup } = settings;
  const key = await readRegionKey(context.directories.state);
  if (!key.ok) return key;
  const read = credentials === 'instance-role' ? ok(credentials) : await readCredentialsFile(credentials.file);
  if (!read.ok) return read;
  const [, ...formerKeys] = await readRegionKeys(context.directories.state);
  const keys = { key: key.value, ...(formerKeys.length > 0 && { formerKeys }) };
  const authorities = { bucketCa: await readCaFile(settings.caFile), acme: await acmeSettings(context) };
  const peer = addressOf(settings.address).host;
  return ok(codeOf({ name, bucket, credentials: read.value, ...keys, autoScalingGroup, peer, ...authorities }));
}

function parseRequest(request: Entering, fleetId: string, present: RegionSettings | undefined): Outcome<ParsedRequest> {
  if (request.action === 'join') {
    const read = readCode(request.code);
    if (!read.ok) return read;
    const { bucket, autoScalingGroup, key, formerKeys = [], ...rest } = read.value;
    return ok({ ...rest, url: bucket, keys: [key, ...formerKeys], autoScalingGroup });
  }
  const given = request.credentials ?? present?.credentials;
  if (given === undefined) return refused(refusal('bucket-credentials-unusable', 'No key was given.'));
  const credentials =
    typeof given === 'object' && 'text' in given ? parseCredentials(given.text, 'The input') : ok(given);
  if (!credentials.ok) return credentials;
  const name = request.name ?? present?.name ?? fleetId;
  const url = request.bucket.trim().replace(/\/$/, '');
  return ok({ name, url, credentials: credentials.value, keys: [], autoScalingGroup: request.autoScalingGroup });
}

async function saveKeys(
  state: string,
  { credentials, keys }: ParsedRequest,
  isMember: boolean,
): Promise<Outcome<unknown>> {
  if (typeof credentials === 'object' && 'accessKeyId' in credentials) {
    const written = await writeCredentials(state, credentialsText(credentials));
    if (!written.ok) return written;
  }
  const present = await readRegionKey(state);
  // An existing member keeps its key, which may be newer than the one in an old join code.
  if (present.ok && (keys.length === 0 || isMember)) return present;
  return writeRegionKey(state, ...(keys.length > 0 ? keys : [createRegionKey()]));
}

function isSameMember(present: RegionSettings, wanted: RegionSettings): Outcome<'same'> {
  const other = (['name', 'bucket', 'machine', 'address'] as const).find((field) => present[field] !== wanted[field]);
  if (other === undefined) return ok('same');
  const reason = `This machine is a member with the ${other} ${present[other]}, not ${wanted[other]}.`;
  return refused(refusal('region-joined-already', reason));
}

async function canListen(address: string): Promise<Outcome<'free'>> {
  const server = createServer().listen(addressOf(address));
  try {
    await once(server, 'listening');
    await once(server.close(), 'close');
    return ok('free');
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    const because = { EADDRNOTAVAIL: 'it is no address of this machine', EADDRINUSE: 'the port is taken' }[code];
    return badAddress(`The router cannot listen on ${address}: ${because ?? code}.`);
  }
}

const badAddress = (reason: string): Outcome<never> => refused(refusal('region-address-unusable', reason));

/**
 * This machine's default name in the region: its host name, or in an auto scaling group its instance id. There the host
 * name is not unique, because it follows from an address that later instances may get too.
 */
async function defaultName(context: DaemonContext, { autoScalingGroup }: ParsedRequest): Promise<Outcome<string>> {
  const identity = autoScalingGroup === undefined ? ok('') : await ec2Identity(awsOf(context));
  return identity.ok ? ok(instanceOf(identity.value)?.instanceId ?? nameOfHost()) : identity;
}

const nameOfHost = (): string =>
  (hostname().toLowerCase().split('.')[0] ?? '').replaceAll(/[^a-z0-9]+/g, '-').replaceAll(/^-|-$/g, '');
