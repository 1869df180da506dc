import type { PlanAnswer } from '@idunn/client';
import type { ProjectContract } from '@idunn/schemas/plan-types';

type Row = [string, string];

/** The plan's rows for a Compose project: its parts, what it may reach, and where Idunn departs from its files. */
export function projectRows(project: ProjectContract, state: PlanAnswer['state']): Row[] {
  const { files, dockerfile, profiles, untracked, services, website, ports, grants, changes } = project;
  const { volumes = [], unprotected = [] } = state?.project ?? {};
  const chosen = profiles.length === 0 ? '' : `, with the profiles ${profiles.join(', ')}`;
  return [
    ['project', dockerfile ?? `${files.join(', ')}${chosen}`],
    ...services.map(({ name, image, isOneOff }): Row => {
      const port = website?.port ? `port ${website.port}` : 'the port that it listens on';
      const roles = [
        isOneOff && 'runs once in each deployment',
        website?.service === name && `the website, at ${port}`,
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
    ...unprotected.map((path): Row => ['no backup', path]),
    ...grants.map((grant): Row => ['grant', grant]),
    ...changes.map((change): Row => ['change', change]),
  ];
}
