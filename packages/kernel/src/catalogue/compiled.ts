import { entries, userFinal } from './entry.ts';

export const compiledErrors = entries({
  'compile-failed': userFinal({
    reason: 'The interpreter did not compile a file that the recipe names in [[compiled]].',
    remedy: 'Read its last lines and fix the file or the words, or take compile = true out of the binding.',
  }),
});
