import { dirname } from 'node:path';
import { LOGINS_KEPT } from '@idunn/client/steps';
import {
  type AnyProposal,
  type AskedVariable,
  type Doubt,
  type Guess,
  RECIPE,
  tomlOrEmpty,
  valueAt,
} from '@idunn/init';
import type { CheckAnswer } from '../edge/check-files.ts';
import { plural } from '../render/format.ts';
import { renderFault } from '../render/refusal.ts';
import { type Style, signsOf } from '../render/style.ts';
import type { Difference } from './again.ts';
import { backupLines } from './backup-lines.ts';

/** What `idunn init` did, and the evidence for it. */
export interface InitReport {
  readonly target: string;
  readonly kind: AnyProposal['kind'];
  /** How the program would be started; `null` while the files have faults, and for a static release. */
  readonly start: CheckAnswer['start'];
  /** False when the files were only printed. */
  readonly written: boolean;
  readonly files: readonly { readonly path: string; readonly text: string }[];
  /** Differences from the files that already existed. If `written` is set, those files were replaced. */
  readonly differences?: readonly Difference[];
  /** The files that already had the proposed text. */
  readonly unchanged?: readonly string[];
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
  readonly asked: readonly AskedVariable[];
  readonly faults: CheckAnswer['faults'];
  /** Some files could not be checked yet: an image must be read first, or they refer to unwritten ones. */
  readonly isUnchecked?: true;
  /** The app's servers and siblings. */
  readonly parts?: readonly string[];
  /** The directory of the state; `null` without state. */
  readonly state: string | null;
  /** The path of each store in the state's directory. */
  readonly stores?: readonly string[];
  /** With `--host`: all paths but the recipe's are the server's. */
  readonly onServer?: true;
  readonly next: readonly string[];
  /** Set if a compose file cannot be translated completely. This command runs the file as it is written. */
  readonly asWritten?: string;
  /** With a PostgreSQL store: the commands for the cases that `next` does not cover. */
  readonly postgres?: { readonly hosted: string; readonly existingData: string; readonly unmanaged: string };
}

/** The human-readable report: files, guesses with their evidence, doubts with their remedies, and the next commands. */
export function renderInit(report: InitReport, style: Style): string[] {
  const signs = signsOf(style);
  const { written, files, guesses, faults, state, next, asked, differences = [], unchanged = [] } = report;
  const { blocking = [], doubts = [] } = Object.groupBy(report.doubts, (one) =>
    one.isBlocking ? 'blocking' : 'doubts',
  );
  const { suspected = [], known = [] } = Object.groupBy(guesses, ({ kind = 'suspected' }) =>
    kind === 'suspected' ? 'suspected' : 'known',
  );
  const machine = report.onServer ? 'the server' : 'this machine';
  const placeOf = (path: string): string =>
    report.onServer && !path.includes(dirname(RECIPE)) ? ' on the server' : '';
  return [
    ...renderAsWritten(report, style),
    ...(written
      ? files.map(
          ({ path }) =>
            `${style.good(signs.yes)} ${unchanged.includes(path) ? 'unchanged:' : 'wrote'} ${path}${placeOf(path)}`,
        )
      : files.flatMap(({ path, text }) => [style.bold(`── ${path}`), ...text.trimEnd().split('\n'), ''])),
    ...renderDifferences(differences, style),
    ...(blocking.length === 0 ? [] : ['', style.bold('It is unlikely to work until you settle these')]),
    ...blocking.flatMap(({ what, remedy }) => [style.bad(`  ${signs.no} ${what}`), `      ${remedy}`]),
    '',
    style.bold('Guessed, and why'),
    ...known.flatMap(({ what, because }) => [`  ${signs.yes} ${what}`, style.dim(`      ${because}`)]),
    ...renderSuspicions(suspected, style),
    ...(doubts.length === 0 ? [] : ['', style.bold('Uncertain; check these')]),
    ...[...doubts.filter(({ isUnsafe }) => isUnsafe), ...doubts.filter(({ isUnsafe }) => !isUnsafe)].flatMap(
      ({ what, remedy, isUnsafe }) => [
        isUnsafe ? style.bad(`  ${signs.no} unsafe: ${what}`) : `  ${style.note(signs.doubt)} ${what}`,
        ...remedy.split('\n').map((line) => `      ${line}`),
      ],
    ),
    '',
    ...(faults.length === 0
      ? [
          report.isUnchecked
            ? `  ${signs.doubt} idunn plan checks the files`
            : `${style.good(signs.yes)} ${report.parts ? 'the' : 'both'} files are valid on ${machine}`,
          ...startText(report),
        ]
      : [`${style.bad(signs.no)} ${plural(faults.length, 'mistake')} to correct before the first plan`]),
    ...faults.flatMap((fault) => ['', ...renderFault(fault, style)]),
    ...(state === null ? [] : [`  the only files that Idunn keeps are in ${report.stores?.join(', ') ?? state}`]),
    ...(state === null && report.postgres === undefined ? [] : backupLines(files.map(({ text }) => text))),
    ...(files.some(({ text }) => keepsLogins(text)) ? [`  ${LOGINS_KEPT}`] : []),
    ...(asked.length === 0 ? [] : ['', style.bold('It needs these values from you')]),
    ...asked.map(({ name, why }) => `  ${name}  ${style.dim(why)}`),
    '',
    style.bold('Next'),
    ...next.map((words) => `  ${words}`),
    ...renderDatabase(report, style),
  ];
}

function renderAsWritten({ asWritten, written }: InitReport, style: Style): string[] {
  if (asWritten === undefined) return [];
  return [
    style.bold(
      'This project does not translate whole. idunn up runs it as it is written, with Docker and without init:',
    ),
    ...(written ? ['  # First delete the bindings and recipes that init wrote, which are listed below.'] : []),
    `  ${asWritten}`,
    '',
  ];
}

/** People do not read more questions than this. The written files still mark every guess. */
const SHOWN_SUSPICIONS = 4;

const renderSuspicions = (suspected: readonly Guess[], style: Style): string[] => [
  ...(suspected.length === 0 ? [] : ['', style.bold('Is this right? Nothing declares it, and idunn try checks it')]),
  ...suspected
    .slice(0, SHOWN_SUSPICIONS)
    .flatMap(({ what, because }) => [`  ${signsOf(style).doubt} ${what}`, style.dim(`      ${because}`)]),
  ...(suspected.length > SHOWN_SUSPICIONS
    ? [`  and ${suspected.length - SHOWN_SUSPICIONS} more; --json lists all`]
    : []),
];

const renderDatabase = ({ postgres, onServer }: InitReport, style: Style): string[] =>
  postgres === undefined
    ? []
    : [
        '',
        style.bold(`That gives it a new, empty database on ${onServer ? 'the server' : 'this machine'}`),
        '  To bring existing data, dump it with pg_dump -Fc, and run this before idunn up:',
        `      ${postgres.existingData}`,
        '  To use a hosted server, give its URL in place of postgres setup or add postgres:',
        `      ${postgres.hosted}`,
        '  To keep a database that Idunn does not manage, run this, and give its address with idunn env set:',
        `      ${postgres.unmanaged}`,
      ];

export const renderDifferences = (differences: readonly Difference[], style: Style, by = 'proposal'): string[] =>
  differences.flatMap(({ path, lines }) => [
    '',
    style.bold(`── ${path}: - the file, + the ${by}`),
    ...lines.map((line) => (line.startsWith('+') ? style.good : line.startsWith('-') ? style.bad : style.dim)(line)),
  ]);

/** Describes how Idunn will deploy the app. The line has no tick, because nothing has shown yet that this works. */
function startText({ start, postgres }: InitReport): string[] {
  switch (start) {
    case 'embedded':
      return ['  a deployment pauses writes for milliseconds'];
    case 'overlapping':
      if (postgres !== undefined) return ['  the old build serves on, unless a migration would break it'];
      return [
        '  a deployment starts the new build beside the old one; that needs an app without a fixed port or a lock',
      ];
    case 'gated':
      return ['  a new build is tested on a copy of the data, and starts after the old one exits'];
    case null:
      return [];
  }
}

export const keepsLogins = (binding: string): boolean =>
  valueAt(tomlOrEmpty(binding), ['rehearsal', 'logged_in']) === true;
