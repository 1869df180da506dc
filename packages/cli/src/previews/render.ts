import type { Preview, PreviewList } from '@idunn/client';
import { describeMigration, describePreviewData, previewTitle } from '@idunn/client/database-words';
import { changedRowsLines } from '@idunn/kernel';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';

function previewLines(preview: Preview, style: Style): string[] {
  const { url, state, commit, liveCommit, step, migration, failure, target, expiresAt } = preview;
  const stillServesText =
    liveCommit === null || liveCommit === commit ? '' : `; ${liveCommit.slice(0, 7)} still serves`;
  const details = [
    ...(preview.websites ?? []).map((website) => `${website.name}: ${website.url}`),
    step,
    ...(failure ? [...failure.reason.split('\n'), failure.remedy] : []),
    liveCommit && describePreviewData(preview),
    migration && describeMigration(migration),
    state !== 'removing' && `Without a push, it is removed on ${expiresAt.slice(0, 10)}.`,
    liveCommit && `Its logs: idunn logs ${target}`,
  ];
  const stateText = state === 'failed' || state === 'unhealthy' ? style.bad(state) : state;
  return [
    `${style.bold(printable(previewTitle(preview)))}  ${url}  ${commit.slice(0, 7)} ${stateText}${stillServesText}`,
    ...details.flatMap((line) => (line ? `  ${printable(line)}` : [])),
  ];
}

const loginLines = ({ login }: PreviewList): string[] =>
  login === null ? [] : [`Log in as ${login.user}, with the password ${printable(login.password)}`];

export const renderPreview = (preview: Preview, list: PreviewList, style: Style): string[] => [
  ...previewLines(preview, style),
  ...preview.notes.map((note) => `  ${printable(note)}`),
  ...(preview.liveCommit === null && preview.failure ? [] : loginLines(list)),
];

/** The notes on a preview's own scrub. A list shows its other notes once, because they are about the service. */
const scrubNotes = ({ data }: Preview): readonly string[] => changedRowsLines(data?.changedRows ?? []);

const serviceNotes = (preview: Preview): readonly string[] =>
  preview.notes.filter((note) => !scrubNotes(preview).includes(note));

export const renderPreviews = (list: PreviewList, style: Style): string[] => [
  ...(list.previews.length === 0 && list.max !== null
    ? [`${list.target} has no preview. Make one: idunn preview up BRANCH`]
    : []),
  ...list.previews.flatMap((preview) => [
    ...previewLines(preview, style),
    ...scrubNotes(preview).map((note) => `  ${printable(note)}`),
  ]),
  ...new Set(list.previews.flatMap(serviceNotes).map(printable)),
  ...loginLines(list),
  ...list.warnings.map(printable),
];
