import {
  canonicalJson,
  type Outcome,
  ok,
  openBox,
  refusal,
  refused,
  sealBox,
  signEnvelope,
  verificationKey,
  verifyEnvelope,
} from '@idunn/kernel';
import { z } from 'zod';
import { SECRETS_PREFIX } from './carried.ts';
import { type PackagesOptions, required, unreachable } from './context.ts';
import { createRegionKey, type RegionKey, readRegionKeys, writeRegionKey } from './region-key.ts';

/**
 * The object key of a key change. It cannot collide with a service name. It is under the secrets prefix, so that one
 * listing shows every change.
 */
export const KEY_CHANGE = `${SECRETS_PREFIX}_key`;
const PAYLOAD_TYPE = 'application/vnd.idunn.key-change+json';

/** The newest region key and its predecessors, encrypted to each member's own key. */
const keyChangeSchema = z.object({
  /** When the routers switch to the new key, so that they all switch together. */
  routersFromMs: z.number(),
  boxes: z.record(z.string(), z.object({ ephemeral: z.string(), encrypted: z.string() })),
});

export interface Rekeyed {
  /** The members that can read the new key. */
  readonly members: readonly string[];
  readonly routersFromMs: number;
}

const currentMembers = ({ members }: PackagesOptions) => members().filter(({ wanted }) => wanted !== 'left');

/**
 * Creates a new region key for every member that has not left. This machine then applies the change like any other
 * member.
 */
export async function changeKey(options: PackagesOptions, routersFromMs: number): Promise<Outcome<Rekeyed>> {
  const { bucket, context } = options;
  const lastChange = await bucket.get(KEY_CHANGE);
  if (lastChange.kind === 'unknown') return unreachable('The key was not changed', lastChange.because);
  // Apply the previous change first, so that data sealed with a key that this machine still lacks stays readable.
  if (lastChange.kind === 'seen') await applyKeyChange(options, lastChange.value.bytes);

  const members = currentMembers(options);
  if (members.every(({ key }) => key !== context.authority.record.publicKey)) {
    return unreachable('The key was not changed', "this machine has not read itself among the region's members");
  }

  const keys = JSON.stringify([createRegionKey(), ...(await readRegionKeys(context.directories.state))]);
  const boxes = Object.fromEntries(members.map(({ key }) => [key, sealBox(key, keys)]));
  const signed = canonicalJson(signEnvelope({ routersFromMs, boxes }, [context.authority.signingKey], PAYLOAD_TYPE));
  const condition = lastChange.kind === 'seen' ? { version: lastChange.value.version } : ({ absent: true } as const);
  const put = await bucket.put(KEY_CHANGE, Buffer.from(signed), condition);
  if (put.kind === 'refused') return unreachable('The key was not changed', 'another member was changing it');
  if (put.kind === 'unknown') return unreachable('It is not known whether the key was changed', put.because);
  const applied = await applyKeyChange(options, Buffer.from(signed));
  return applied.ok ? ok({ members: members.map(({ name }) => name), routersFromMs }) : applied;
}

/** Applies the last key change, if it is sealed to this machine. Returns when the routers must switch. */
export async function takeNewKey(options: PackagesOptions): Promise<Outcome<number>> {
  const stored = await options.bucket.get(KEY_CHANGE);
  if (stored.kind === 'absent') return ok(0);
  const object = required(KEY_CHANGE, stored);
  return object.ok ? applyKeyChange(options, object.value.bytes) : object;
}

async function applyKeyChange(options: PackagesOptions, bytes: Uint8Array): Promise<Outcome<number>> {
  const { directories, authority } = options.context;
  const { publicKey } = authority.record;
  const change = signedByMember(options, bytes);
  const box = change?.boxes[publicKey];
  const text = box === undefined ? null : openBox(publicKey, authority.signingKey.privateKey, box);
  if (change === null || text === null) {
    return refused(refusal('region-key-unusable', 'No member has sealed the last region key for this machine.'));
  }
  const keys: readonly RegionKey[] = JSON.parse(text);
  const localKeys = await readRegionKeys(directories.state);
  // Ignore a known key, so that replaying an old change cannot bring an old key back into use.
  const written = localKeys.includes(keys[0] ?? '') ? ok(null) : await writeRegionKey(directories.state, ...keys);
  return written.ok ? ok(change.routersFromMs) : written;
}

function signedByMember(options: PackagesOptions, bytes: Uint8Array): z.infer<typeof keyChangeSchema> | null {
  try {
    const envelope: unknown = JSON.parse(Buffer.from(bytes).toString());
    const opened = currentMembers(options)
      .map(({ key }) => verifyEnvelope({ envelope, keys: [verificationKey(key)], payloadType: PAYLOAD_TYPE }))
      .find((verified) => verified.ok);
    return opened === undefined ? null : keyChangeSchema.parse(opened.value.payload);
  } catch {
    return null;
  }
}
