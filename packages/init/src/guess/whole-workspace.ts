import { posix } from 'node:path';
import type { Facts } from '../facts.ts';
import { declaredFact, type Packaged, type Proposal, type ProposedService } from '../model.ts';
import { packageManager } from '../stacks/node/managers.ts';
import { liesAtTop } from './subfolder.ts';

/**
 * A package of a workspace finds its dependencies in the root and in its siblings, and an app in a subfolder may read
 * the folders beside it. So the whole tree is sealed, and the program runs in its own directory there.
 */
export function withWholeWorkspace(facts: Facts, proposal: Proposal): Proposal {
  const { workspace, outer } = facts;
  const isInstalled = workspace !== undefined && proposal.steps.some(({ cwd }) => cwd === workspace.root.path);
  const member = isInstalled ? workspace.member : outer?.folder;
  if (member === undefined || proposal.artifacts[0]?.path !== '.') return proposal;
  const root = posix.relative(`/${member}`, '/');
  const hoists = isInstalled && packageManager(facts).hoists;
  const placed = <P extends Packaged>(one: P): P =>
    one.path === null || (hoists && one.path.startsWith('node_modules/')) || liesAtTop(facts, one.path)
      ? one
      : { ...one, path: posix.join(member, one.path) };
  const inArtifact = (value: string): string =>
    value.replaceAll(/(?<=\{artifact:app\}\/)[^:]*/g, (path) => posix.join(member, path));
  const program = (one: ProposedService): ProposedService =>
    placed(one.becomes === undefined ? one : { ...one, becomes: placed(one.becomes) });
  const { releaseCommand, service } = proposal;
  const inMember = (path: string): string => posix.join(member, path);
  const what = `the whole workspace is installed into the release, and the program runs in ${member}`;
  return {
    ...proposal,
    ...(releaseCommand && { releaseCommand: { ...releaseCommand, program: program(releaseCommand.program) } }),
    stores: proposal.stores.map((one) => (one.mount === undefined ? one : { ...one, mount: inMember(one.mount) })),
    artifacts: [{ id: 'app', path: root, kind: 'directory' }],
    service: { ...program(service), cwd: member, ...(service.scratch && { scratch: service.scratch.map(inMember) }) },
    processes: proposal.processes.map((one) => ({ ...one, program: program(one.program) })),
    variables: proposal.variables.map((one) =>
      typeof one.value === 'string' && !isInstalled ? { ...one, value: inArtifact(one.value) } : one,
    ),
    guesses: [...proposal.guesses, ...(isInstalled ? [declaredFact(what, `the workspace in ${root} lists it`)] : [])],
  };
}
