import { entries, userFinal } from './entry.ts';

export const windowsErrors = entries({
  'windows-koffi-missing': userFinal({
    reason: 'On Windows the agent calls the system through the package koffi, which its folder does not hold.',
    remedy: 'Run the npm install command of the message, then start the agent again.',
  }),
  'windows-unable': userFinal({
    reason: 'The plan needs something that Idunn can do only on Linux.',
    remedy: 'Take what the message names out of the recipe or the binding, or run the service on Linux.',
  }),
  'unfit-for-windows': userFinal({
    reason: 'The source or package holds a symbolic link, or a name that Windows does not allow or cannot tell apart.',
    remedy: 'Rename the file, or put a copy in the place of the link, and commit that.',
  }),
});
