import { z } from 'zod';
import { absolutePath, isQualifiedRef } from '../document/fields.ts';
import { PUSHED_REF } from '../names/origin.ts';
import { isExactPurl } from '../names/purl.ts';

const ENTRY_LIMIT = 256;
const FORBIDDEN_LIMIT = 10_000;

export const rawPublicKey = z
  .string()
  .regex(/^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/, 'a public key as idunn key show prints it: 32 bytes in base64');
const name = z.string().min(1).max(1_024);

/** An empty list is refused, because some users would read it as "anybody" and others as "nobody". */
const some = <T extends z.ZodType>(entry: T) =>
  z.array(entry).min(1, 'at least one entry; leave the line out for no rule').max(ENTRY_LIMIT).optional();

const publisher = z.union(
  [z.strictObject({ key: rawPublicKey }), z.strictObject({ issuer: name, subject: name })],
  '{ key = "…" } with a key as idunn key show prints it, or { issuer = "…", subject = "…" }',
);
const ref = name.refine((text) => isQualifiedRef(text) || text === PUSHED_REF, 'a full ref such as refs/heads/main');
const purl = name.refine(isExactPurl, 'a package URL such as pkg:npm/event-stream@3.3.6, without a pattern or a range');

/** The table `[trust]` of a policy. Every rule that is present must hold. */
export const trustSchema = z
  .strictObject({
    publishers: some(publisher),
    /** Sigstore's `trusted_root.json`, which keyless signatures are verified against. */
    trusted_root: absolutePath.optional(),
    builders: some(z.strictObject({ id: name, key: rawPublicKey })),
    sources: some(name),
    refs: some(ref),
    sbom: z
      .strictObject({
        required: z.boolean().default(true),
        forbidden: z.array(purl).max(FORBIDDEN_LIMIT).default([]),
      })
      .optional(),
    lapsed: z.enum(['keep', 'stop']).default('keep'),
  })
  .refine((trust) => trust.trusted_root !== undefined || !trust.publishers?.some((one) => 'issuer' in one), {
    path: ['publishers'],
    message: 'a keyless publisher needs trusted_root, the path of Sigstore’s trusted_root.json',
  });

export type TrustPolicy = z.infer<typeof trustSchema>;
/** A signer: a raw Ed25519 public key in base64, or the identity in a Sigstore certificate. */
export type Publisher = z.infer<typeof publisher>;
