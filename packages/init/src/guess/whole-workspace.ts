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

  const withMemberPath = <P extends Packaged>(packaged: P): P =>
    packaged.path === null || (hoists && packaged.path.startsWith('node_modules/')) || liesAtTop(facts, packaged.path)
      ? packaged
      : { ...packaged, path: posix.join(member, packaged.path) };
  const inArtifact = (value: string): string =>
    value.replaceAll(/(?<=\{artifact:app\}\/)[^:]*/g, (path) => posix.join(member, path));
  const relocate = (original: ProposedService): ProposedService =>
    withMemberPath(
      original.becomes === undefined ? original : { ...original, becomes: withMemberPath(original.becomes) },
    );
  const { releaseCommand, service } = proposal;
  const inMember = (path: string): string => posix.join(member, path);
  const what = `the whole workspace is installed into the release, and the program runs in ${member}`;

  return {
    ...proposal,
    ...(releaseCommand && { releaseCommand: { ...releaseCommand, program: relocate(releaseCommand.program) } }),
    stores: proposal.stores.map((store) =>
      store.mount === undefined ? store : { ...store, mount: inMember(store.mount) },
    ),
    artifacts: [{ id: 'app', path: root, kind: 'directory' }],
    service: { ...relocate(service), cwd: member, ...(service.scratch && { scratch: service.scratch.map(inMember) }) },
    processes: proposal.processes.map((worker) => ({ ...worker, program: relocate(worker.program) })),
    variables: proposal.variables.map((variable) =>
      typeof variable.value === 'string' && !isInstalled
        ? { ...variable, value: inArtifact(variable.value) }
        : variable,
    ),
    guesses: [...proposal.guesses, ...(isInstalled ? [declaredFact(what, `the workspace in ${root} lists it`)] : [])],
  };
}
