import assert from 'node:assert/strict';
import type { Facts } from '../facts.ts';
import { NO_WISHES, type Proposal, type Wishes } from '../model.ts';
import { propose } from '../propose.ts';

export type Files = Readonly<Record<string, string>>;

export const plainFacts = (files: Files): Facts => ({
  repository: '/srv/app',
  prefix: '',
  commit: 'a'.repeat(40),
  ref: 'refs/heads/main',
  remote: null,
  tracked: Object.keys(files),
  untracked: [],
  texts: Object.entries(files).map(([path, text]) => ({ path, text })),
  programs: {},
  network: [],
  controlGroups: true,
});

/** What `init` proposes for a repository of these files. */
export function proposedFor(files: Files, wishes: Partial<Wishes> = {}, facts: Partial<Facts> = {}): Proposal {
  const answer = propose({ ...plainFacts(files), ...facts }, { ...NO_WISHES, target: 'app', ...wishes });
  assert.ok(answer.ok, JSON.stringify(answer));
  return answer.value;
}

export const storesOf = ({ stores }: Proposal): string[] =>
  stores.map(({ kind, path, mount }) => `${kind} ${path}${mount === undefined ? '' : ` at ${mount}`}`);
export const doubtsOf = ({ doubts }: Pick<Proposal, 'doubts'>): string => doubts.map(({ what }) => what).join('\n');
export const stepsOf = ({ steps }: Proposal): string => steps.map(({ argv }) => argv.join(' ')).join('\n');

export function variableOf({ variables }: Proposal, name: string): string | undefined {
  const found = variables.find((one) => one.name === name);
  if (found?.isGenerated === true) return 'generated';
  return typeof found?.value === 'object' ? `{${found.value.slot}}` : found?.value;
}

const lineOf = (path: string | null, args: Proposal['args']): string =>
  [path, ...args.map((word) => (typeof word === 'string' ? word : `{${word.slot}}`))].join(' ');
export const startOf = ({ service, args }: Proposal): string => lineOf(service.path, args);
export const releaseOf = ({ releaseCommand }: Proposal): string | undefined =>
  releaseCommand && lineOf(releaseCommand.program.path, releaseCommand.args);

/** The variables that carry a PostgreSQL login, as `NAME=part`. */
export const loginsOf = ({ variables }: Proposal): string =>
  variables
    .flatMap(({ name, value }) => (typeof value === 'string' && value.includes(':db}') ? `${name}=${value}` : []))
    .join(' ')
    .replaceAll(/\{state-(\w+):db\}/g, '$1');
