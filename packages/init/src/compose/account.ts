// Reports to the operator how Idunn's translation of a compose project differs from what the compose files say.
import { posix } from 'node:path';
import { ignoring } from '@idunn/kernel/dockerfile';
import { COMPOSE_FILES } from '../declared/files.ts';
import { usedDockerfile } from '../declared/index.ts';
import type { Facts } from '../facts.ts';
import { type Doubt } from '../model.ts';
import { type ComposeServer, type OwnApp } from './clients.ts';
import { composeReader, envFilesIn } from './files.ts';
import { gap, keyGaps, leftOut, portGaps } from './gaps.ts';
import type { ComposeProject } from './load.ts';
import { type ComposeMember } from './member.ts';
import { mountGaps, sharedGaps } from './mounts.ts';
import { imageOf, isProxy, isPublic, mayBeApp, runsOnce, serverIn } from './roles.ts';
import { type ComposeService } from './service.ts';

const PUBLISH_REMEDY = 'For visitors, change [route] in its binding: docs/guides/routes.md.';
const FPM_REMEDY = 'Take a variant of its image that has a web server.';

/** Explains why a compose service was not translated, and what the operator can do about it. */
export function unusedGap(
  service: ComposeService,
  { services, files }: ComposeProject,
  app: string | undefined,
  ownApp: OwnApp | null,
): Doubt {
  if (isProxy(service)) {
    const what = `${service.name} is replaced by Idunn’s route, which leads only to ${app}`;
    return leftOut(
      what,
      'Run idunn domain add NAME. For its other hosts, paths, files and logins: docs/guides/routes.md.',
    );
  }

  const what = `${service.name} (${service.image?.shown ?? `built from ${service.build?.context}`}) is not translated`;
  const isNeeded = services.some(({ dependsOn }) => dependsOn.has(service.name));
  if (ownApp?.isOutside) {
    const remedy = `If the server runs the file as it is, add --compose ${files.join(' --compose ')}.`;
    if (!mayBeApp(service)) return gap(what, remedy);
    return { what: `${what}. Is it your app? Then that lacks its variables and volumes`, remedy, isUnsafe: true };
  }
  if (serverIn(service) !== null)
    return gap(`${what}: the app keeps its data elsewhere`, 'If it needs one, use idunn add.');
  if (runsOnce(service, services))
    return leftOut(`${what}: it runs once`, 'Put what it does into [release_command], or do it by hand.', isNeeded);
  const remedy =
    'It needs a container engine, and a build needs its Dockerfile in Git. Then run idunn init --overwrite.';
  return leftOut(what, remedy, isNeeded);
}

/** Reports which compose files were read and which service was taken as the app, if there were alternatives. */
export function choiceGaps(
  { files, sources }: ComposeProject,
  members: readonly ComposeMember[],
  facts: Facts,
  ownApp: OwnApp | null,
): readonly Doubt[] {
  const [app, ...siblings] = members.map(({ service }) => service);
  if (app === undefined) return [];

  const doubts: Doubt[] = [];
  const unread = facts.tracked.filter((path) => COMPOSE_FILES.test(path) && !sources.includes(path));
  const others = unread.length === 0 ? '' : `, and not ${unread.slice(0, 6).join(', ')}${unread[6] ? ' and more' : ''}`;
  if (facts.compose?.chosen[0] === undefined && unread.length + files.length > 1)
    doubts.push(
      gap(
        `init read ${files.join(' with ')}${others}`,
        `If the server runs other files, name each, as in --compose ${files[0]}.`,
      ),
    );

  const rivals = siblings.filter((one) => ownApp === null && mayBeApp(one) && (isPublic(one) || !isPublic(app)));
  const question = `is ${app.name} the app? It was taken, and not ${rivals.map(({ name }) => name).join(', ')}`;
  if (rivals.length > 0)
    doubts.push(gap(question, 'To take another, publish only its ports, and run idunn init --overwrite.'));

  if (ownApp !== null && app.build === undefined) {
    const what = `${app.name} is built from this repository, and does not run ${app.image?.shown}`;
    doubts.push(gap(what, 'To run that image, start a container engine, and leave out --builder.'));
  } else if (members.every(({ service }) => !service.build) && usedDockerfile(facts)) {
    const what = `${app.name} runs ${app.image?.shown}, as its file says, so your commits do not change it`;
    doubts.push(gap(what, 'To build it from this repository, add --builder dockerfile.'));
  }
  return doubts;
}

export function memberGaps(
  members: readonly ComposeMember[],
  servers: readonly ComposeServer[],
  facts: Facts,
): readonly Doubt[] {
  const groups = members.map(({ service, tasks }) => [service, ...tasks]);
  const doubts = [...sharedGaps([...groups, ...servers.map(({ service }) => [service])], facts)];
  for (const member of members) {
    const { service, tasks, port, partOf } = member;
    for (const one of [service, ...tasks])
      doubts.push(
        ...keyGaps(one),
        ...mountGaps(one, facts),
        ...portGaps(one, groups.flat(), one === service ? port : undefined),
      );
    if (partOf && isPublic(service))
      doubts.push(leftOut(`${service.name} was published, and now has another port, on loopback`, PUBLISH_REMEDY));
    if (!partOf && /[-:]fpm/.test(imageOf(service)))
      doubts.push(leftOut(`${service.name} speaks FastCGI, not HTTP`, FPM_REMEDY, true));
    doubts.push(...envFileGaps(member, facts));
  }
  return doubts;
}

/**
 * Warns of untracked env files that a service sees only under Compose. Compose builds and mounts the work tree, whereas
 * Idunn builds a commit.
 */
function envFileGaps({ service: { name, build, mounts }, dockerfile }: ComposeMember, facts: Facts): readonly Doubt[] {
  if (build === undefined) return [];
  const read = composeReader(facts);
  const rules = read(`${build.dockerfile}.dockerignore`) ?? read(posix.join(build.context, '.dockerignore'));
  const isCopied = (path: string): boolean =>
    !ignoring(rules?.text ?? '').ignores(path) && (dockerfile?.copied ?? []).some((one) => one === '.' || one === path);
  const isMounted = mounts.some(
    ({ source }) => source.text !== '' && posix.relative(source.text, build.context) === '',
  );

  const unseen = envFilesIn(build.context).filter(
    (path) => read(path)?.isTracked === false && (isMounted || isCopied(posix.basename(path))),
  );
  const what = `${name} has the file ${unseen.join(', ')} under Compose, and not here: it is not in Git`;
  const remedy = 'Give its values with idunn env set, and those that the build needs in image.args of the recipe.';
  return unseen.length === 0 ? [] : [gap(what, remedy, dockerfile?.text.includes('.env'))];
}
