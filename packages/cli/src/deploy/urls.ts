import type { Context } from '../context.ts';
import { printLines } from '../render/print.ts';
import { signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

/** A route on all addresses has no host of its own: the person reaches it as they reach its machine. */
export const reachable = (url: string, { server }: Pick<Context, 'server'>): string =>
  url.replace(/(?<=:\/\/)(?:0\.0\.0\.0|\[::\])(?=[:/]|$)/, () => {
    const host = server?.hostName ?? 'localhost';
    return host.includes(':') ? `[${host}]` : host;
  });

/** The last lines of a deployment. A key that may only deploy is told no status, and so no URL. */
export async function printUrls(context: Context, targets: readonly string[], isNamed = false): Promise<void> {
  const { client, environment, style } = context;
  if (targets.length === 0) return;
  const status = await client.status(targets.length === 1 ? targets[0] : undefined);
  if (!status.ok) return;
  const rows = status.value.targets.flatMap(({ target, url, maintenance }) => {
    if (url === undefined || !targets.includes(target)) return [];
    const closed = maintenance === undefined ? '' : `  ${style.note(`503 until idunn maintenance off ${target}`)}`;
    const shown = style.bold(reachable(url, context)) + closed;
    return [isNamed ? [target, shown] : [shown]];
  });
  printLines(
    environment.out,
    table(rows).map((row) => `${signsOf(style).arrow} ${row}`),
  );
}
