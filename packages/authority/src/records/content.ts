// The records that are stored under a digest of their content: plans and incarnations.

import type { Plan, SealedRelease, StaticPlan } from '@idunn/config';
import { digestJson, isDigest } from '@idunn/kernel';
import type { Expected } from '@idunn/readiness';
import { z } from 'zod';
import { digestSchema, incarnationSchema, momentSchema, nameSchema } from './fields.ts';

const withSchema = <T extends { readonly schema: string }>(schema: T['schema']) =>
  z.custom<T>((value) => typeof value === 'object' && value !== null && 'schema' in value && value.schema === schema);

/** A plan stored under its digest. The digest verifies the content, so its fields are not validated again. */
export const planRecordSchema = z
  .strictObject({
    schema: z.literal('idunn.plan-record/v1'),
    digest: digestSchema,
    target: nameSchema,
    plan: z.union([withSchema<Plan>('idunn.plan/v1'), withSchema<StaticPlan>('idunn.static-plan/v1')]),
  })
  .refine(({ digest, plan }) => digestJson(plan) === digest, 'the plan is not the one that its digest names');

/** A sealed release as it is expected to run under its plan. Its key is the digest of Expected (I2, I4). */
export const incarnationRecordSchema = z
  .strictObject({
    schema: z.literal('idunn.incarnation/v1'),
    incarnation: incarnationSchema,
    target: nameSchema,
    plan: digestSchema,
    expected: withSchema<Expected>('idunn.expected/v1'),
    release: withSchema<SealedRelease>('idunn.sealed-release/v1'),
    transaction: nameSchema,
    sealedAt: momentSchema,
  })
  .refine(({ incarnation, expected }) => isKeyOf(incarnation, expected), 'the key is not the digest of Expected');
export type SealedIncarnationRecord = z.infer<typeof incarnationRecordSchema>;

function isKeyOf(incarnation: string, expected: Expected): boolean {
  const digest = incarnation.slice(incarnation.lastIndexOf('@') + 1);
  return isDigest(digest) && digestJson(expected) === digest;
}
