import type { AppList, DeepReadonly } from '@idunn/client';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { printLines } from '../render/print.ts';
import { fit, table } from '../render/table.ts';

type Listed = DeepReadonly<AppList>;

/** `idunn catalogue search [WORD…]`. */
export async function searchCatalogue(
  environment: Environment,
  words: readonly string[],
  options: CommonOptions & { readonly category?: string; readonly refresh?: true },
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const { client, json } = context;
  const { category, refresh } = options;
  const refreshed = refresh && (await client.refreshApps());
  if (refreshed?.ok === false) return refuse(environment, json, refreshed.refusal);

  const listed = await client.listApps({ search: words.join(' '), ...(category !== undefined && { category }) });
  if (listed.ok && listed.value.catalogues.every(({ commit }) => commit === null)) {
    const reason = listed.value.catalogues.map(({ failure }) => failure).join(' ') || 'fleet.toml enables no catalogue';
    const remedy = 'Check that the server reaches the catalogue, and check [catalogue] in fleet.toml.';
    return refuse(environment, json, { code: 'catalogue-unavailable', reason, remedy });
  }
  if (listed.ok) warnOfFailures(context, listed.value.catalogues);
  return show(context, Promise.resolve(listed), (list) => renderApps(list, context, category));
}

export function warnOfFailures({ environment, json }: Context, catalogues: Listed['catalogues']): void {
  const warnings = catalogues.flatMap(({ name, failure, fetchedAt }) => {
    const used = fetchedAt === null ? 'Its apps are missing.' : `Idunn uses its list of ${fetchedAt.slice(0, 10)}.`;
    return failure === null ? [] : [`warning: The catalogue ${name} was not fetched. ${used}`, `  ${failure}`];
  });
  if (!json) printLines(environment.err, warnings);
}

function renderApps({ apps, catalogues, categories }: Listed, { environment, style }: Context, category?: string) {
  const [first] = apps;
  if (first === undefined)
    return ['No app matches.', ...(category === undefined ? [] : [`The categories are ${categories.join(', ')}.`])];
  const nameOf = ({ id, name }: Listed['apps'][number]): string => (catalogues.length === 1 ? name : id);
  const rows = table(apps.map((app) => [nameOf(app), app.category ?? '', app.description]));
  const { terminal, columns } = environment.out;
  return [
    ...rows.map((row) => (terminal ? fit(row, columns) : row)),
    '',
    ...catalogues.flatMap(({ name, credit }) => (apps.some((app) => app.catalogue === name) ? style.dim(credit) : [])),
    `To deploy one: idunn up NAME --app ${nameOf(first)} --domain DOMAIN`,
  ];
}
