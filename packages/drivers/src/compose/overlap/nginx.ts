// Finds out whether a running nginx only serves files, as a built frontend does. Such a one remembers no address.
import { kernelFile } from '@idunn/system';
import type { ComposeContext } from '../context.ts';
import { runIn } from '../postgres/containers.ts';

const ANSWER_MS = 10_000;
/** Each directive that names another server, and the scripts that could. */
const PASSES_ON = /\b(?:\w+_pass|upstream|\w+_by_lua\w*|js_import)\b/;
const COMMENT_LINE = /^\s*#.*$/gm;
/** With these options, the server reads another configuration than `nginx -T` does. */
const OWN_CONFIGURATION = /\s-[cp]/;

/** `configuration` is the output of `nginx -T`, and `commandLines` are those of the container's nginx processes. */
export function onlyServesFiles(configuration: string, commandLines: readonly string[]): boolean {
  const masters = commandLines.filter((line) => line.includes('master process'));
  if (masters.length !== 1 || masters.some((line) => OWN_CONFIGURATION.test(line))) return false;
  const directives = configuration.replace(COMMENT_LINE, '');
  return /\bserver\s*\{/.test(directives) && !PASSES_ON.test(directives);
}

/** Asks nginx itself, because only it knows all the files that its configuration includes. False if it does not say. */
export async function isFileServer(
  context: ComposeContext,
  container: { readonly id: string; readonly pids: readonly number[] },
  signal: AbortSignal,
): Promise<boolean> {
  const commandLines = container.pids
    .filter((pid) => kernelFile(`/proc/${pid}/comm`).trim() === 'nginx')
    .map((pid) => kernelFile(`/proc/${pid}/cmdline`));
  if (commandLines.length === 0) return false;
  const limited = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]);
  const configuration = await runIn(context, container.id, ['nginx', '-T'], {}, limited).catch(() => '');
  return onlyServesFiles(configuration, commandLines);
}
