import { isIP } from 'node:net';
import { isPrivateAddress } from '@idunn/kernel';
import { z } from 'zod';
import { id, positive, word } from '../document/fields.ts';
import { span } from '../document/span.ts';
import { type BucketAccess, bucketAccess, bucketFields, hasOneCredential, ONE_CREDENTIAL } from './bucket.ts';

/** Where a member's router listens for the other members, unless its address names a port. */
export const REGION_PORT = 7447;

/** The `[region]` of fleet.toml. */
export interface RegionSettings extends BucketAccess {
  readonly name: string;
  /** This machine's name among the members. */
  readonly machine: string;
  /** Where the other members reach this machine's router: `HOST:PORT`, an IPv6 host in brackets. */
  readonly address: string;
  readonly copyEveryMs: number;
  /** How long the data of old stamps stays in the bucket. */
  readonly keepMs: number;
  readonly rebalance: 'manual' | 'auto';
  /** `null` means that only an operator's declaration proves that a machine has ended. */
  readonly end: RegionEnd | null;
  /** The program that adds and removes machines, and the minimum number of machines. */
  readonly scale: { readonly command: readonly string[]; readonly least: number } | null;
  /** The EC2 Auto Scaling group whose instances are the members. */
  readonly autoScalingGroup?: string;
}

/**
 * `afterMs` is how long a machine must be silent. `pauseMs` is the pause between ending two machines. In `command`,
 * `{machine}` is replaced by the member's name.
 */
export type RegionEnd =
  | {
      readonly driver: 'program';
      readonly command: readonly string[];
      readonly afterMs: number;
      readonly pauseMs: number;
    }
  | { readonly driver: 'aws-ec2'; readonly afterMs: number };

/** An address as `HOST:PORT`; `null` unless it is an IP address of a private network, with or without a port. */
export function regionAddress(text: string): string | null {
  const [, bracketed, plain, port = REGION_PORT] = /^(?:\[(.+)\]|([^:]+))(?::(\d{1,5}))?$/.exec(text) ?? [];
  const host = bracketed ?? plain ?? text;
  if (!isPrivateAddress(host) || Number(port) < 1 || Number(port) > 65_535) return null;
  return `${isIP(host) === 6 ? `[${host}]` : host}:${Number(port)}`;
}

const command = z
  .array(word)
  .min(1)
  .max(64)
  .refine(([program]) => program?.startsWith('/') ?? true, 'a program by its absolute path, then its arguments');
const after = span('10s', '1d').prefault('60s');

export const regionTable = z
  .strictObject({
    name: id,
    machine: id,
    ...bucketFields,
    address: z
      .string()
      .refine(
        (text) => regionAddress(text) !== null,
        'an IP address of a private network, such as 10.0.0.11 or 10.0.0.11:7447',
      ),
    copy_every: span('50ms', '1h').prefault('500ms'),
    keep: span('1h', '3650d').prefault('7d'),
    rebalance: z.enum(['manual', 'auto']).default('manual'),
    auto_scaling_group: z.string().min(1).max(255).optional(),
    end: z
      .discriminatedUnion(
        'driver',
        [
          z.strictObject({ driver: z.literal('program'), command, after, pause: span('10s', '1d').prefault('10m') }),
          z.strictObject({ driver: z.literal('aws-ec2'), after }),
        ],
        '"program" or "aws-ec2"',
      )
      .optional(),
    scale: z.strictObject({ command, least: positive(1_000).default(2) }).optional(),
  })
  .refine(hasOneCredential, ONE_CREDENTIAL)
  .refine(({ auto_scaling_group: group, scale, end }) => group === undefined || (!scale && end?.driver !== 'program'), {
    path: ['auto_scaling_group'],
    message: 'either this or the programs of [region.scale] and [region.end], which it replaces',
  });

export function regionSettings(table: z.infer<typeof regionTable>): RegionSettings {
  const { name, machine, rebalance, auto_scaling_group: group } = table;
  const end = table.end ?? (group === undefined ? undefined : { driver: 'aws-ec2', after: after.parse(undefined) });
  return {
    name,
    machine,
    ...bucketAccess(table),
    address: regionAddress(table.address) ?? table.address,
    copyEveryMs: table.copy_every,
    keepMs: table.keep,
    rebalance,
    end: end === undefined ? null : endOf(end),
    scale: table.scale ?? null,
    ...(group === undefined ? {} : { autoScalingGroup: group }),
  };
}

const endOf = (end: NonNullable<z.infer<typeof regionTable>['end']>): RegionEnd =>
  end.driver === 'program'
    ? { driver: end.driver, command: end.command, afterMs: end.after, pauseMs: end.pause }
    : { driver: end.driver, afterMs: end.after };
