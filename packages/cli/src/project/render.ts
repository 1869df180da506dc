import type { DeepReadonly, ProjectSettings } from '@idunn/client';
import { databasesWithoutVolume } from '@idunn/init';
import { table } from '../render/table.ts';
import type { SurveyAnswer } from './values.ts';

/** Renders the project as Compose read it: a line for each container, then notes and warnings. */
export function renderSurvey({ services, volumes, otherProfiles, warnings, template }: SurveyAnswer): string[] {
  const rows = services.map(({ name, image, ports, isOneOff }) => [
    `  ${name}`,
    image ?? 'built here',
    isOneOff ? 'runs once' : [...new Set(ports.map(({ port }) => `port ${port}`))].join(', '),
  ]);
  const [profile] = otherProfiles;
  return [
    ...table(rows),
    ...(volumes.length === 0 ? [] : [`Kept, and backed up daily: ${volumes.join(', ')}.`]),
    ...databasesWithoutVolume(services).map(
      (name) => `${name} has no named volume. Each volume that its image declares is kept, and backed up daily.`,
    ),
    ...(profile === undefined
      ? []
      : [`Profiles left out: ${otherProfiles.join(', ')}. COMPOSE_PROFILES=${profile} idunn up would add one.`]),
    ...(template?.generated.length
      ? [`Idunn generates ${template.generated.join(', ')}.`, 'To read one later: idunn exec SERVICE -- printenv NAME']
      : []),
    ...warnings.map((warning) => `warning: ${warning}`),
  ];
}

export function renderWebsite(
  { website, listen, target, domains: bound }: DeepReadonly<ProjectSettings>,
  added: readonly string[],
  wantedPort: number | undefined,
): string[] {
  const domains = [...new Set([...bound, ...added])];
  if (website === null || listen === null) return ['It has no website.'];
  if (domains.length > 0) return [`The website is ${website}, at https://${domains.join(' and https://')}.`];
  const isLocal = /^(?:127\.|::1$)/.test(listen.host);
  const portTakenText = (wantedPort ?? listen.port) === listen.port ? '' : `, because ${wantedPort} is taken`;
  const where = isLocal ? `at ${listen.host}:${listen.port}` : `on the public port ${listen.port}`;
  return [
    `The website is ${website}, ${where}${portTakenText}.`,
    ...(isLocal ? [`Only the server itself reaches that. For visitors: idunn domain add ${target} NAME`] : []),
  ];
}

export function renderFollowedTags(target: string, { followTags }: { readonly followTags?: string }): string[] {
  if (followTags === undefined) return [];
  return followTags === 'off'
    ? [`${target} keeps its current images.`]
    : [`Every day at ${followTags}, Idunn rehearses new images of ${target} on a copy, and updates if they work.`];
}
