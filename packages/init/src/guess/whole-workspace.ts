import { posix } from 'node:path';
import type { Facts } from '../facts.ts';
import { declaredFact, type Packaged, type Proposal, type ProposedService } from '../model.ts';
import { packageManager } from '../stacks/node/managers.ts';

/**
 * A package of a workspace finds its dependencies in the root and in its siblings. So the whole workspace is sealed,
 * and the program runs in its own directory there.
 */
export function withWholeWorkspace(facts: Facts, proposal: Proposal): Proposal {
  const { workspace } = facts;
  if (workspace === undefined) return proposal;
  const { root, member } = workspace;
  if (!proposal.steps.some(({ cwd }) => cwd === root.path)) return proposal;
  const { hoists } = packageManager(facts);
  const placed = <P extends Packaged>(one: P): P =>
    one.path === null || (hoists && one.path.startsWith('node_modules/'))
      ? one
      : { ...one, path: posix.join(member, one.path) };
  const program = (one: ProposedService): ProposedService =>
    placed(one.becomes === undefined ? one : { ...one, becomes: placed(one.becomes) });
  const { releaseCommand, service } = proposal;
  const inMember = (path: string): string => posix.join(member, path);
  return {
    ...proposal,
    ...(releaseCommand && { releaseCommand: { ...releaseCommand, program: program(releaseCommand.program) } }),
    stores: proposal.stores.map((one) => (one.mount === undefined ? one : { ...one, mount: inMember(one.mount) })),
    artifacts: [{ id: 'app', path: root.path, kind: 'directory' }],
    service: { ...program(service), cwd: member, ...(service.scratch && { scratch: service.scratch.map(inMember) }) },
    processes: proposal.processes.map((one) => ({ ...one, program: program(one.program) })),
    guesses: [
      ...proposal.guesses,
      declaredFact(
        `the whole workspace is installed into the release, and the program runs in ${member}`,
        `the workspace in ${root.path} lists it`,
      ),
    ],
  };
}
