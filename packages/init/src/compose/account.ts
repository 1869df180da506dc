// The last check of a translation: it compares the result with the files, whichever guesses led to it.
import { posix } from 'node:path';
import { ignoring } from '@idunn/kernel/dockerfile';
import { COMPOSE_FILES } from '../declared/files.ts';
import type { Facts } from '../facts.ts';
import { type Doubt, type Proposal, suspicion } from '../model.ts';
import { isWithin } from '../paths.ts';
import type { OwnApp } from './clients.ts';
import { composeReader, envFilesIn } from './files.ts';
import { gap } from './gaps.ts';
import type { ComposeProject } from './load.ts';
import { type ComposeMember, idOf } from './member.ts';
import { isPermanent, isRival } from './roles.ts';
import { publicWords } from './secrets.ts';

const RESTARTS = 'If it is meant to end, put its command into [release_command] or a [[job]] instead.';
const UNSEEN = 'Give its values with idunn env set, and those that the build needs in image.args of the recipe.';

/** Which files were merged, and which were passed over. */
export function filesRead({ files }: ComposeProject, facts: Facts): readonly Doubt[] {
  const texts = files.map((path) => composeReader(facts)(path)?.text.replaceAll(/#.*/g, '')).join();
  const passed = facts.tracked.filter((path) => COMPOSE_FILES.test(path) && ![...files, texts].join().includes(path));
  const others = passed.length === 0 ? '' : `, and not ${passed.slice(0, 6).join(', ')}${passed[6] ? ' and more' : ''}`;
  const isPlain = facts.compose?.chosen[0] !== undefined || (others === '' && files.length === 1);
  const remedy = 'If the server runs other files, name each with --compose.';
  return isPlain || !COMPOSE_FILES.test(files[0] ?? '')
    ? []
    : [gap(`init read ${files.join(' with ')}${others}`, remedy)];
}

export function choiceGaps([app, ...siblings]: readonly ComposeMember[], isOwn: boolean): readonly Doubt[] {
  const rivals = siblings.flatMap(({ service }) => (app && isRival(service, app.service, isOwn) ? service.name : []));
  const what = `is ${app?.service.name} the app? It was taken, and not ${rivals.join(', ')}`;
  return rivals[0] ? [gap(what, 'To take another, publish only its ports, and run idunn init --overwrite.')] : [];
}

/** Names each service of a member that lacks its own image, entrypoint or command, or may end. */
export function accounted(proposal: Proposal, member: ComposeMember, own: OwnApp | null, file: string, facts: Facts) {
  const { service, tasks, workers, release } = member;
  const { name, build, image } = service;
  const choose = `To run it as the file says, add --compose ${file}.`;
  const doubts = [...proposal.doubts, ...unseenGaps(member, facts)];
  if (own !== null && build === undefined)
    doubts.push(gap(`${name} is built from this repository, and does not run ${image?.shown}`, choose));
  const [wanted, taken] = [build, proposal.image].map((one) =>
    [one?.dockerfile, one?.stage ?? []].flat().join(', stage '),
  );
  if (build && proposal.image && wanted !== taken && build.context !== '' && !own?.isLaptop)
    doubts.push(gap(`${name} is built from ${taken}, and not from ${wanted}`, 'See image in its recipe.'));
  const line = publicWords([...(service.entrypoint ?? []), ...(service.command ?? [])]).join(' ');
  const start = [...(proposal.image?.entrypoint ?? []), ...proposal.args.filter((one) => typeof one === 'string')].join(
    ' ',
  );
  if (
    line !== '' &&
    (own?.isLaptop || (proposal.image && !start.trim().endsWith(line.replace(/^\S*sh -c /, '').trim())))
  ) {
    const isIdle = proposal.image !== undefined && start === '' && !member.dockerfile?.image?.command;
    const what = `${name} is not started by ${line.replaceAll(/\s+/g, ' ')}${isIdle ? ', and has no CMD' : ''}`;
    doubts.push(gap(what, own?.isLaptop ? choose : 'Compare that with args in its recipe.', isIdle));
  }
  if (member.front && !own?.isLaptop) {
    const what = `the settings of ${member.front.name} were not read: ${name}’s port and protocol are unconfirmed`;
    doubts.push(gap(what, 'See where they lead. The app must speak HTTP, not uwsgi or FastCGI, on its recipe’s port.'));
  }
  const running = workers.filter((one) => proposal.processes.some(({ id }) => id.startsWith(idOf(one.name))));
  for (const task of tasks) {
    const isTaken = task === release ? proposal.releaseCommand !== undefined : running.includes(task);
    if (own !== null && !isTaken)
      doubts.push(
        gap(`${task.name} does not run`, 'Add it to the recipe as a [[process]] or [release_command].', true),
      );
    if (isTaken && service.entrypoint && !task.entrypoint)
      doubts.push(gap(`${task.name} gets the entrypoint of ${name}`, 'Correct its command in the recipe.', true));
  }
  const mayEnd = [...running, ...(!member.isUsed || (member.partOf && member.port === undefined) ? [service] : [])]
    .filter((one) => !isPermanent(one))
    .map((one) => one.name);
  const what = `if ${mayEnd.join(' or ')} is a tool that exits, Idunn starts it again, which its file does not ask for`;
  if (mayEnd.length > 0) doubts.push(gap(what, RESTARTS));
  const isOpen = (said: string): boolean =>
    mayEnd.some((one) => said.startsWith(`${one} becomes `) || said.startsWith(`the process ${idOf(one)} `));
  const guesses = proposal.guesses.map((one) => (isOpen(one.what) ? suspicion(one.what, one.because) : one));
  return { ...proposal, doubts, guesses };
}

/** Compose builds and mounts the work tree, and Idunn builds a commit. */
function unseenGaps({ service: { name, build, mounts }, dockerfile }: ComposeMember, facts: Facts): readonly Doubt[] {
  if (build === undefined) return [];
  const read = composeReader(facts);
  const rules = read(`${build.dockerfile}.dockerignore`) ?? read(posix.join(build.context, '.dockerignore'));
  const isCopied = (path: string): boolean =>
    !ignoring(rules?.text ?? '').ignores(path) &&
    (dockerfile?.copied ?? []).some((one) => one === '.' || isWithin(path, one));
  const unseen = [
    ...envFilesIn(build.context).filter((path) => isCopied(posix.basename(path))),
    ...mounts.flatMap(({ type, source }) => (type === 'bind' ? envFilesIn(source.text) : [])),
  ].filter((path) => read(path)?.isTracked === false);
  const what = `${name} has the file ${[...new Set(unseen)].join(', ')} under Compose, and not here: it is not in Git`;
  return unseen.length === 0 ? [] : [gap(what, UNSEEN, dockerfile?.text.includes('.env'))];
}
