// Finds the cause in a failed build's output. Build tools end with summaries and advice, so it is rarely the last line.
import { stripVTControlCharacters } from 'node:util';

const LINE_CHARACTERS = 400;

/** BuildKit's plain progress numbers each line by its instruction, and these may run in parallel. */
const FAILED_INSTRUCTION = /^#\d+ (?=ERROR\b)/;
/**
 * Matches the line that begins an instruction in the output of Podman, Docker's classic builder or BuildKit's API.
 * These report one instruction after another.
 */
const INSTRUCTION = /^(?:\[\d+\/\d+\] )?(?:STEP|Step) \d+\/\d+ ?:|^\[(?:\S+ +)? *\d+\/\d+\] [A-Z]+ /;
/** What BuildKit, npm and Maven put before the line of another program. */
const PREFIX = /^(?:#\d+ (?:\d+\.\d+ )?)?\s*(?:npm (?:error|ERR!) +|\[(?:ERROR|FATAL)\] +)?/;

/** Lines that only warn, or only say that something else has failed. */
const NO_CAUSE: readonly RegExp[] = [
  /^(?:npm |\[)?(?:warn|notice|note:|hint:|info\b|deprecat)|\bwarning\b[: ]|: note: /i,
  /subprocess-exited-with-error|metadata-generation-failed|failed-wheel-build|Ignored the following|Failed building/,
  /^(?:code|errno|syscall|path|command|signal|cwd) |^A complete log|^Lifecycle script|^go: (?:downloading|finding)/,
  /^(?:make|gmake)\S*: \*\*\*|^Gem::Ext::BuildError|^error Command failed|ELIFECYCLE|CalledProcessError/,
  /did not complete successfully|returned a non-zero code|while running runtime: exit status/,
];

/**
 * The kinds of error lines, the most telling first. Within a kind the first match is taken, because later errors follow
 * from it. With `isLast`, the last match is taken.
 */
const KINDS: readonly { readonly pattern: RegExp; readonly isLast?: true }[] = [
  // A compiler names a source location: C and javac, Go, Maven, TypeScript, Rust.
  { pattern: /^\S+:\d+: (?:fatal )?error\b|^\S+\.(?:go|mod):\d+(?::\d+)?: |^\S+:\[\d+,\d+\] |\berror(?: TS|\[E)\d+/ },
  // An exception. The last one counts, because Python first prints the exceptions that it has handled.
  { pattern: /^[\w.:]*[a-z](?:Error|Exception|NotFound)(?: \[\w+\])?: \S/, isLast: true },
  // Ruby names the exception last. A build script of Cargo panics.
  { pattern: / \((?:[\w:]+Error|Errno::\w+)\)$|^thread .* panicked at / },
  // Bundler, Maven, Go and apt.
  { pattern: /^(?:Could not (?:find|fetch|locate|reach) |Your (?:Ruby version|bundle) |Can't find the )/ },
  { pattern: /^(?:Failed to execute goal |Non-(?:resolvable|parseable) |go: |E: )/ },
  { pattern: /^(?:gyp ERR! stack )?(?:error|fatal):? +(?!during build)\S|^ERR_PNPM_/i },
  { pattern: /: (?:command )?not found$|: No such file or directory|: Permission denied/, isLast: true },
];
const RAISED = /^(?:Traceback |node:(?:internal|child_process)|rake aborted)/;
const MARKED = /npm (?:error|ERR!) |\[(?:ERROR|FATAL)\] /;

/** The line that most likely says why the build failed. `undefined` if none looks like an error. */
export function buildErrorIn(output: readonly string[]): string | undefined {
  const lines = ofFailedInstruction(output.map((line) => stripVTControlCharacters(line.slice(0, 2 * LINE_CHARACTERS))))
    .map((line) => ({ text: line.replace(PREFIX, '').trim(), isMarked: MARKED.test(line) }))
    .filter(({ text }) => text !== '' && !NO_CAUSE.some((pattern) => pattern.test(text)));

  const candidates = [
    // A script often raises an error of its own when the shell has not found its program.
    lines.findIndex(({ text }, index) => text.endsWith(' not found') && RAISED.test(lines[index + 1]?.text ?? '')),
    ...KINDS.map(({ pattern, isLast }) =>
      lines[isLast ? 'findLastIndex' : 'findIndex'](({ text }) => pattern.test(text)),
    ),
    lines.findIndex(({ text, isMarked }) => isMarked && text.includes(' ')),
    lines.findLastIndex(({ text }) => /\b(?:error|failed|cannot|unable to|not permitted)(?:[ :.]|$)/i.test(text)),
  ];

  const at = candidates.find((place) => place !== -1) ?? -1;
  const [line, next = ''] = [lines[at]?.text, lines[at + 1]?.text];
  // Rust names the source location on the next line.
  const goesOn = line?.endsWith(':') === true || next.startsWith('--> ');
  return line && (goesOn ? `${line} ${next}` : line).slice(0, LINE_CHARACTERS).toWellFormed();
}

/** Keeps only the failed instruction's lines, because an instruction that succeeded may have printed errors too. */
function ofFailedInstruction(lines: readonly string[]): readonly string[] {
  const [prefix] = lines.flatMap((line) => FAILED_INSTRUCTION.exec(line)?.[0] ?? []);
  const part = prefix === undefined ? lines : lines.filter((line) => line.startsWith(prefix));
  const isHeading = (line: string): boolean => INSTRUCTION.test(line.slice(prefix?.length));
  return prefix === undefined ? part.slice(part.findLastIndex(isHeading) + 1) : part.filter((line) => !isHeading(line));
}
