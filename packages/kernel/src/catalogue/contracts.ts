import { entries, userFinal } from './entry.ts';

export const contractsErrors = entries({
  'contract-breaking': userFinal({
    reason: 'A checker found that the new version breaks a contract of the build that served last.',
    remedy: 'Keep what clients rely on, or repeat the command with --allow-breaking and the pair that it names.',
  }),
  'contract-uncomparable': userFinal({
    reason: 'A contract document is missing or unreadable, has no checker, or its checker gave no verdict.',
    remedy: 'Fix the checker or the document, or repeat the command with --allow-breaking and the pair that it names.',
  }),
});
