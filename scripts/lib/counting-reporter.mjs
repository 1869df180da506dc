import { relative } from 'node:path';
import { inspect } from 'node:util';

/**
 * A reporter for Node's test runner that is silent about what passes, tells what fails and where, and what had not
 * ended when it was interrupted. Lines that start with `#` are for the program that called it: one for each test that
 * ended, to show that the run is not stuck, one for each that was skipped, and last `#counts ` with JSON.
 */
export default async function* counting(source) {
  const begun = new Map();
  // Node counts neither a skipped suite nor its tests, which it never sees.
  let skippedSuites = 0;
  for await (const { type, data } of source) {
    if (type === 'test:dequeue') begun.set(keyOf(data), data);
    if (type === 'test:complete') {
      begun.delete(keyOf(data));
      yield '#\n';
    }
    if (type === 'test:interrupted') {
      for (const each of begun.values()) yield `✖ ${each.name} (${whereOf(each)}) had not ended\n`;
    }
    if (type === 'test:fail' && isOwnFailure(data)) {
      yield `✖ ${data.name} (${whereOf(data)})\n${indented(textOf(data.details.error.cause ?? data.details.error))}\n`;
    }
    if (type === 'test:pass' && data.skip) {
      if (data.details.type === 'suite') skippedSuites += 1;
      const reason = data.skip === true ? 'this user or machine does not meet its condition' : data.skip;
      yield `#skipped in ${whereOf(data).replace(/:\d+$/, '')}: ${reason}\n`;
    }
    // An error that belongs to no test fails the run, and is told only so.
    if (type === 'test:diagnostic' && data.message.startsWith('Error: ')) yield `✖ ${data.message}\n`;
    if (type === 'test:stderr' && !data.message.includes('ExperimentalWarning')) yield data.message;
    // The summary without a file is that of the whole run.
    if (type === 'test:summary' && data.file === undefined) {
      const { passed, failed, cancelled, skipped, todo } = data.counts;
      const counts = { passed, failed: failed + cancelled, skipped: skipped + todo + skippedSuites };
      yield `#counts ${JSON.stringify(counts)}\n`;
    }
  }
}

/** One test among all files; a name may stand twice in one. */
const keyOf = ({ file, line, column, name }) => `${file}:${line}:${column} ${name}`;

const whereOf = ({ file, line }) => (file === undefined ? '' : `${relative(process.cwd(), file)}:${line}`);

/** A suite fails when one of its tests does, which has been told already. */
const isOwnFailure = ({ details }) => details.error.failureType !== 'subtestsFailed';

/** The error's own words and where in our files it arose; Node's frames say nothing about that. */
function textOf(error) {
  if (!(error instanceof Error) || error.stack === undefined) return inspect(error);
  return error.stack
    .split('\n')
    .filter((line) => !/^\s+at .*\(?node:/.test(line))
    .join('\n');
}

const indented = (text) => text.replace(/^/gm, '    ');
