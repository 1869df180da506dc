// The API's shapes for a sealed release: its record, its running process, and the result of verifying both.

import { z } from 'zod';
import { digest, incarnationKey, instant } from './common.ts';
import { plan } from './plan.ts';

/** The result of one fresh check. `unknown` means that the check could not run, and never counts as a pass (I10). */
export const verifyCheck = z.object({
  check: z.string(),
  verdict: z.enum(['ok', 'differs', 'unknown']),
  /** What was observed, or why nothing could be observed. */
  detail: z.string(),
});

/** The admitted release, verified again from the commit to the running process. */
export const verify = z.object({
  schema: z.literal('idunn.verify/v1'),
  target: z.string(),
  incarnation: incarnationKey,
  release: digest,
  revision: z.string(),
  /** The worst of the checks: `differs`, else `unknown`, else `ok`. */
  verdict: verifyCheck.shape.verdict,
  checks: z.array(verifyCheck),
});

const sealedFile = z.object({
  path: z.string(),
  digest,
  bytes: z.int(),
  executable: z.boolean(),
  link: z.string().exactOptional(),
});

/** The completion record of an installed release, as sealing wrote it. */
export const sealedRelease = z.object({
  schema: z.literal('idunn.sealed-release/v1'),
  target: z.string(),
  release: digest,
  build: digest,
  plan: digest,
  bindingDigest: digest,
  launchDigest: digest,
  revision: z.string(),
  executableDigest: digest,
  entry: z.object({ artifact: z.string(), path: z.string(), digest }).nullable(),
  artifacts: z.array(
    z.object({
      id: z.string(),
      kind: z.enum(['file', 'directory']),
      digest,
      files: z.array(sealedFile),
    }),
  ),
  /** The artifacts with too many files for the record. If the release is not at hand, only some `files` are listed. */
  longLists: z
    .array(z.object({ id: z.string(), files: z.int(), bytes: z.int(), named: z.array(sealedFile) }))
    .exactOptional(),
  /** The digest of the signed provenance statement stored next to the release. */
  provenance: digest,
  /** Key id of the builder. */
  sealedBy: z.string(),
});

/** The process of an admitted incarnation as its driver observes it at the moment. */
export const observedProcess = z.object({
  observed: z.enum(['seen', 'absent', 'unknown']),
  /** Why the process's state is unknown, or `null` if it is known. */
  because: z.string().nullable(),
  pid: z.int(),
  startTime: z.string(),
  controlGroup: z.string().nullable(),
  executable: digest.nullable(),
  argv: digest.nullable(),
  entry: digest.nullable(),
  endpoint: z.object({ host: z.string(), port: z.int() }).nullable(),
});

/** Everything that is on record about one incarnation. */
export const dossier = z.object({
  incarnation: incarnationKey,
  transaction: z.string(),
  sealedAt: instant,
  /** Where the release is installed, as its host names it. */
  directory: z.string(),
  plan,
  release: sealedRelease,
  /** `null` when it is not the admitted incarnation, or its host has no pids. */
  process: observedProcess.nullable(),
  /** The observer's receipt that the admission was based on. `null` if this is not the admitted incarnation. */
  receipt: z.string().nullable(),
});

export type VerifyCheck = z.infer<typeof verifyCheck>;
export type Verify = z.infer<typeof verify>;
export type SealedReleaseAnswer = z.infer<typeof sealedRelease>;
export type ObservedProcessAnswer = z.infer<typeof observedProcess>;
export type DossierAnswer = z.infer<typeof dossier>;
