import { podsText } from '@idunn/client/words';
import type { Context } from '../context.ts';
import { printLines } from '../render/print.ts';
import { signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';
import { websiteRows } from '../status/render-websites.ts';
import { writeLines } from '../status/target-notes.ts';

/** A route on all addresses has no host name of its own. Use the host by which the user reaches its machine. */
export const reachable = (url: string, { server }: Pick<Context, 'server'>): string =>
  url.replace(/(?<=:\/\/)(?:0\.0\.0\.0|\[::\])(?=[:/]|$)/, () => {
    const host = server?.hostName ?? 'localhost';
    return host.includes(':') ? `[${host}]` : host;
  });

interface UrlOptions {
  readonly isNamed?: boolean;
  /** The outcome has already warned about files outside the volumes, so that warning is not printed again. */
  readonly hasWarned?: boolean;
}

/** Prints the URLs that end a deployment's output. A deploy-only key cannot read the status, so it gets no URL. */
export async function printUrls(
  context: Context,
  targets: readonly string[],
  { isNamed = false, hasWarned = false }: UrlOptions = {},
): Promise<void> {
  const { client, environment, style } = context;
  if (targets.length === 0) return;
  const status = await client.status(targets.length === 1 ? targets[0] : undefined);
  if (!status.ok) return;
  printLines(
    environment.out,
    status.value.targets.flatMap((view) =>
      hasWarned || !targets.includes(view.target) ? [] : writeLines(view, style),
    ),
  );
  const rows = status.value.targets.flatMap((view) => {
    const { target, url, maintenance, pods } = view;
    if (url === undefined || !targets.includes(target)) return [];
    const closed = maintenance === undefined ? '' : `  ${style.note(`503 until idunn maintenance off ${target}`)}`;
    const shown = style.bold(reachable(url, context)) + closed + (pods ? style.dim(`  ${podsText(pods)}`) : '');
    const websites = websiteRows(view, (address) => style.bold(reachable(address, context)) + closed);
    return (websites.length > 0 ? websites : [[shown]]).map((cells) => (isNamed ? [target, ...cells] : cells));
  });
  printLines(
    environment.out,
    table(rows).map((row) => `${signsOf(style).arrow} ${row}`),
  );
}
