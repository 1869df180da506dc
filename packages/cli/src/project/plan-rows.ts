import type { PlanAnswer } from '@idunn/client';
import { largeFolderText, websiteProtection } from '@idunn/client/words';
import type { ProjectContract } from '@idunn/schemas/plan-types';
import { projectOf } from '@idunn/schemas/traits';

type Row = [string, string];

/** The plan's rows for a Compose project: its parts, what it may reach, and where Idunn departs from its files. */
export function projectRows(
  project: ProjectContract,
  { state, largeFolders = [] }: Pick<PlanAnswer, 'state' | 'largeFolders'>,
): Row[] {
  const { files, dockerfile, profiles, untracked, services, website, ports, grants, changes } = project;
  const { volumes = [], unprotected = [], excluded = [] } = state?.project ?? {};
  const chosen = profiles.length === 0 ? '' : `, with the profiles ${profiles.join(', ')}`;
  return [
    ['project', dockerfile ?? `${files.join(', ')}${chosen}`],
    ...services.map(({ name, image, isOneOff }): Row => {
      const port = website?.port ? `port ${website.port}` : 'the port that it listens on';
      const roles = [
        isOneOff && 'runs once in each deployment',
        website?.service === name && `the ${project.websites ? 'first ' : ''}website, at ${port}`,
      ];
      return ['container', `${name}: ${[image ?? 'built', ...roles].filter(Boolean).join('; ')}`];
    }),
    ...ports.map(({ service, port, listen }): Row => ['port', `${listen.host}:${listen.port} to ${service}:${port}`]),
    ...Object.entries(untracked).map(
      ([path, file]): Row => [
        'file',
        `${path}: ${'secret' in file ? `the secret ${file.secret}` : file.variables.join(', ') || 'empty'}`,
      ],
    ),
    ['data', `in ${state?.root}; each deployment takes a snapshot`],
    ...volumes.map((path): Row => ['volume', path]),
    ...largeFolders.map((folder): Row => ['large', largeFolderText(folder)]),
    ...unprotected.filter((path) => !excluded.includes(path)).map((path): Row => ['outside', path]),
    ...excluded.map((path): Row => ['no backup', path]),
    ...grants.map((grant): Row => ['grant', grant]),
    ...changes.map((change): Row => ['change', change]),
  ];
}

/** A row for each website of a project that has several: its addresses, its container and its protection. */
export function websitePlanRows({ route, launch }: PlanAnswer): Row[] {
  const project = projectOf(launch);
  if (route?.websites === undefined || project === null) return [];
  const first = { ...route, container: { ...project.website, health: undefined } };
  const further = route.websites.map((website) => ({ ...website, container: project.websites?.[website.name] }));
  return [first, ...further].map(
    ({ names, listen, prefixes = [''], stripPrefix, addPrefix, password, login, allow, container }) => {
      const hosts = names.length > 0 ? names : [`${listen.host}:${listen.port}`];
      const addresses = hosts.flatMap((host) => prefixes.map((prefix) => host + prefix));
      const facts = [
        `${addresses.join(', ')} to ${[container?.service, container?.port].filter(Boolean).join(':')}`,
        stripPrefix && 'without the path',
        addPrefix && `under ${addPrefix}`,
        container?.health && `health path ${container.health}`,
        websiteProtection({ hasPassword: password !== undefined, hasLogin: login !== undefined, allow: allow ?? null }),
      ];
      return ['website', facts.filter(Boolean).join('; ')];
    },
  );
}
