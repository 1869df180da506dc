import { type Digest, digestBytes, type Outcome, ok } from '@idunn/kernel';
import { type Document, isFault, parseDocument } from '../document/document.ts';
import { refusedFaults } from '../document/fault.ts';
import { parseSections } from '../document/sections.ts';
import { type PolicyFile, policyShape } from './schema.ts';

/**
 * The requirements that a build must meet before it serves. A policy is not part of a plan, so changing it restarts
 * nothing.
 */
export interface Policy extends Omit<PolicyFile, 'schema' | 'rollout'> {
  readonly rollout?: RolloutPolicy;
}

export interface RolloutPolicy {
  /** `client`, `request` or `cookie:NAME`. */
  readonly by: string;
  /** Never empty. The shares are percentages, in increasing order. */
  readonly stages: readonly { readonly share: number; readonly windowMs: number }[];
  /** The minimum number of requests in each window, on each side. */
  readonly minRequests: number;
  /** How long counted requests may take to finish after their window ends. */
  readonly settleMs: number;
  /** `null`: each stage waits for an operator. */
  readonly pass: PassRules | null;
}

/** Fractions are from 0 to 1. `null` means that the rule is not set. */
export interface PassRules {
  readonly success: number | null;
  readonly successDrop: number | null;
  readonly clientErrorsRise: number | null;
  readonly p95Ratio: number | null;
}

export interface NamedPolicy extends Policy {
  readonly name: string;
  /** SHA-256 over the file's exact bytes. */
  readonly digest: Digest;
}

/** A valid policy, with its source file for reporting faults that are found later. */
export interface PolicyDocument {
  readonly policy: NamedPolicy;
  readonly document: Document;
}

/** Parses `NAME.toml`. A refusal lists all faults. */
export function parsePolicy(source: string | Uint8Array, file: string): Outcome<PolicyDocument> {
  const document = parseDocument(source, file);
  if (isFault(document)) return refusedFaults([document]);
  const { sections, faults } = parseSections(policyShape, document);
  if (faults.length > 0) return refusedFaults(faults);
  const { schema: _, rollout, ...rest } = sections as PolicyFile;
  const name = file.slice(file.lastIndexOf('/') + 1).replace(/\.toml$/, '');
  const stages = rollout === undefined ? {} : { rollout: rolloutOf(rollout) };
  return ok({ policy: { name, digest: digestBytes(source), ...rest, ...stages }, document });
}

function rolloutOf({ by, stages, min_requests, settle_ms, pass }: NonNullable<PolicyFile['rollout']>): RolloutPolicy {
  const rules = pass && {
    success: pass.success ?? null,
    successDrop: pass.success_drop ?? null,
    clientErrorsRise: pass.client_errors_rise ?? null,
    p95Ratio: pass.p95_ratio ?? null,
  };
  return {
    by,
    stages: stages.map(({ share, window_ms }) => ({ share, windowMs: window_ms })),
    minRequests: min_requests,
    settleMs: settle_ms,
    pass: rules ?? null,
  };
}
