/**
 * The codes in `check` of an answer of `idunn verify`. Released versions send them, so none may be reworded. A name may
 * follow `artifact`, `process` and `provenance`.
 */
export const CHECKS = {
  argv: 'argv',
  artifact: 'artifact',
  build: 'build',
  completionRecord: 'completion record',
  entry: 'entry',
  executable: 'executable',
  incarnation: 'incarnation',
  interpreter: 'interpreter',
  launchContract: 'launch contract',
  machine: 'machine',
  package: 'package',
  plan: 'plan',
  process: 'process',
  provenance: 'provenance',
  readyReceipt: 'ready receipt',
  releaseDirectory: 'release directory',
  threeTruths: 'three truths',
  writeLease: 'write lease',
} as const;

export const checkOfReplica = (replica: number, check: string): string => `replica ${replica}: ${check}`;

export const withoutReplica = (check: string): string => check.replace(/^replica \d+: /, '');
