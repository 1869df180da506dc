import { entries, userFinal } from './entry.ts';

export const previewDataErrors = entries({
  'preview-not-copied': userFinal({
    reason: 'A preview did not get its copy of production’s data.',
    remedy: 'Remove the cause, and start the preview again.',
  }),
  'scrub-failed': userFinal({
    reason: 'The copy of the data for a preview or a staging could not be scrubbed, so Idunn deleted it.',
    remedy: 'Correct scrub or neutralise in [previews]. The command is that of production’s live release.',
  }),
  'seed-failed': userFinal({
    reason: 'The command that seeds a preview’s data failed.',
    remedy: 'Correct the command in the branch, or seed in [previews].',
  }),
});
