// `idunn ladder show`, `graph` and `check` without a ladder file.
import { answered, type TargetStatus } from '@idunn/client';
import { type CommonOptions, openContext, refuse, serverOf, show } from '../../context.ts';
import type { Environment } from '../../edge/environment.ts';
import { short } from '../../render/format.ts';
import { table } from '../../render/table.ts';

interface ListedStaging {
  readonly name: string;
  readonly service: string;
  readonly commit: string | null;
  readonly production: string;
  readonly productionCommit: string | null;
}

const commitOf = (service: TargetStatus | undefined): string | null =>
  (service?.admitted ?? service?.static)?.revision ?? null;

/** Lists the fleet's stagings. Returns `null` if there are none, so that the caller reports the missing ladder file. */
export async function listStagings(environment: Environment, options: CommonOptions): Promise<number | null> {
  const context = await openContext(environment, options);
  const status = context.ok ? await context.value.client.status() : context;
  if (!status.ok && serverOf(environment)) return refuse(environment, options.json ?? false, status.refusal);
  if (!context.ok || !status.ok) return null;
  const { targets } = status.value;
  const stagings = targets.flatMap((one): ListedStaging[] => {
    const { target: service, stagingOf: production, partOf } = one;
    if (production === undefined || partOf) return [];
    const productionCommit = commitOf(targets.find(({ target }) => target === production));
    return [
      { name: service.slice(production.length + 1), service, commit: commitOf(one), production, productionCommit },
    ];
  });
  if (stagings.length === 0) return null;
  const document = { schema: 'idunn.ladder-stagings/v1', stagings };
  return show(context.value, Promise.resolve(answered(document)), () => linesOf(stagings));
}

function linesOf(stagings: readonly ListedStaging[]): readonly string[] {
  const shown = (commit: string | null): string => (commit === null ? '-' : short(commit));
  const rows = stagings.map((one) => [
    one.name,
    one.service,
    shown(one.commit),
    one.production,
    shown(one.productionCommit),
  ]);
  return [
    'There is no ladder file here, and the stagings of this fleet need none.',
    ...table([['name', 'service', 'commit', 'promotes to', 'commit'], ...rows]),
    'Builds move up with idunn ladder promote NAME production, and data down with idunn ladder copy production NAME.',
    'idunn status shows their health.',
  ];
}
