import type { Releases } from '@idunn/client';
import { dateTimeOf, short } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

/** Renders one line for each release. Below them, it explains each release to which a rollback would be refused. */
export function renderReleases({ target, releases }: Releases, style: Style, isTerminal: boolean): string[] {
  if (releases.length === 0) return [`${target} has no release yet; idunn up ${target} deploys the first.`];
  const rows = releases.map(
    ({ directory, build, commit, image, release, admittedAt, actor, reason, role, refusal }) => [
      ...(directory === undefined ? [] : [directory]),
      short(build),
      image === undefined ? short(commit) : `${short(commit)} ${image}`,
      short(release),
      dateTimeOf(admittedAt),
      printable(actor ?? 'unknown'),
      [
        role === 'admitted' ? style.good(isTerminal ? 'live' : role) : role,
        ...(refusal === null ? [] : [style.bad(refusal.code)]),
      ].join(', '),
      printable(reason ?? ''),
    ],
  );
  const reasons = releases.flatMap(({ directory, release, refusal }) =>
    refusal === null
      ? []
      : [
          `No rollback to ${directory ?? short(release)}: ${printable(refusal.reason)}`,
          `  ${printable(refusal.remedy)}`,
        ],
  );
  const directoryHead = releases[0]?.directory === undefined ? [] : ['DIRECTORY'];
  const heads = [
    ...directoryHead,
    'BUILD',
    releases[0]?.image === undefined ? 'COMMIT' : 'IMAGE',
    'RELEASE',
    isTerminal ? 'DEPLOYED' : 'ADMITTED',
    'BY',
    'ROLE',
    'REASON',
  ].map((head) => style.dim(head));
  return [...table([heads, ...rows]).map((line) => line.trimEnd()), ...(reasons.length === 0 ? [] : ['', ...reasons])];
}
