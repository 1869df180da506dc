// Finds the programs that a shell line would run, by interpreting the line and its scripts without executing them.

import { posix } from 'node:path';
import { type Facts, isShell, type SourceText } from '../facts.ts';
import { DOCKERFILES, migrates } from './files.ts';
import { both, holds, isUnknown, not, type ShellScope, tokensOf, UNKNOWN, wordsIn } from './shell-words.ts';

/** A program that a shell line runs, itself or through scripts. */
export interface ShellCall {
  /** The command's words, including leading assignments, but without wrappers such as `exec` or `gosu`. */
  readonly words: readonly string[];
  readonly directory: string;
  /** The script that makes the call; `undefined` if the line itself does. */
  readonly script: SourceText | undefined;
  /** The call depends on no condition that is decided only at run time. */
  readonly isCertain: boolean;
  /**
   * Another program's status or an early exit may skip the call. It can still be taken as the server, but not as a step
   * that sets up data.
   */
  readonly maySkip?: boolean;
  readonly how: 'waits' | 'exec' | 'background' | 'piped';
  readonly firstRun?: FirstRun | undefined;
}

/**
 * A block that runs only while a file is missing. `test` is the command that checks for the file, or `null` if the
 * block cannot be run outside its script.
 */
type FirstRun = { test: string | null; readonly variable: readonly [name: string, value: string] };

/** Three-valued logic: `null` means that the value is known only at run time. */
type Truth = boolean | null;
const MAX_COMMANDS = 5_000;
const MAX_DEPTH = 40;
const MAX_WORDS = 200;
const WRAPPER =
  /^(?:exec|env|nohup|tini(?:-static)?|dumb-init|catatonit|thrust|setpriv|sudo|chpst|(gosu|su-exec|s6-setuidgid))$/;
/**
 * Commands for users and permissions. They are ignored: the image's users do not exist here, and a service never runs
 * as root.
 */
const HOUSEKEEPING = /^(?:(?:find .* )?ch(?:own|mod|grp)|(?:user|group)(?:add|mod|del)|(?:add|del)(?:user|group)) /;
const AS_USER = /(?<=\b(?:gunicorn|uwsgi|celery|sudo|chpst)(?:\0.*)?)\0(?:--(?:user|group|[ug]id)|-[ug])[=\0][^\0]*/g;
const FILE_TEST = /^(?:test|\[) (! )?(-[defs]) "?(?:\$\{?(\w+)\}?"?([\w./-]*)|\S+?)"?(?: \])?$/;
const SILENT = /^(?::|echo|printf|trap|wait|sleep|umask|ulimit|unset|read|break|continue)$/;
/** Commands that are expected to succeed. Any other command before `&&` or `||` may be a condition. */
const PREPARES = /^(?:mkdir|touch|cp|ln|rm)$/;
const LEAVES = /^(?:&& (?:exit|return)|\|\| (?:exit|return|exec|\{))$/;
const SETS_PATHS = /(?:activate|profile|nvm\.sh)$/;
const CLOSES = /^(?:then|elif|else|fi|do|done|esac|;;|[)}])$/;

/** The committed script behind a path in an image, by its name or by a COPY that renames it. */
export function fileBehind({ texts }: Facts, path: string): SourceText | undefined {
  const name = posix.basename(path);
  const all = texts.filter((one) => one.text.startsWith('#!') || one.path.endsWith('.sh'));
  const renamed = texts
    .filter((one) => DOCKERFILES.test(one.path))
    .flatMap(({ text }) => [...text.matchAll(/^COPY (?:--\S+ )*(?:\.\/)?(\S+) \S*\/(\S+)$/gm)])
    .find(([, , to]) => to === name)?.[1];
  return (
    all.find((one) => one.path === renamed) ??
    all.find((one) => `/${path}`.endsWith(`/${one.path}`)) ??
    all.find((one) => posix.basename(one.path) === name)
  );
}

/**
 * Follows a line as a shell would with the variables `known`, and runs nothing. Returns no calls if the line has too
 * many commands or nests too deeply.
 */
export function followShell(facts: Facts, line: string, known: Iterable<readonly [string, string]>, start: string) {
  const declared = new Map(known);
  const values = new Map([...declared, ['PORT', '$PORT'], ['HOST', '$HOST']]);
  const [calls, scripts] = [[] as ShellCall[], new Set<SourceText>()];
  const [exported, functions] = [new Map<string, string>(), new Map<string, readonly string[]>()];
  let [directory, depth, commands] = [start, 0, 0];
  const limits = { arePassed: false };
  const may = { beChecked: false, haveReturned: false, haveExited: false, haveAnyValue: false };
  const maySkip = (): boolean => may.beChecked || may.haveReturned || may.haveExited;
  const isUncertain = (text: string): boolean => may.haveAnyValue && /\$\{?[a-z_]/i.test(text);
  /** Counts the calls so far whose exit status may serve as a condition. */
  let checks = 0;
  /**
   * `firstRun` is the first-run block that is being followed. `tested` is set if the last command tested for a file.
   * `tested.missing` is the status that this test has when the file is missing.
   */
  let firstRun: FirstRun | undefined;
  let tested: { missing: boolean; block: FirstRun } | undefined;
  /** Follows the branch that runs when the last command's status is `status`, which may begin a first-run block. */
  const onStatus = (status: boolean, follow: () => Truth): Truth => {
    const outer = firstRun;
    if (outer !== undefined && !status) outer.test = null;
    firstRun ??= tested?.missing === status ? tested.block : undefined;
    const result = follow();
    firstRun = outer;
    return result;
  };

  /**
   * Interprets `tokens` by recursive descent, and returns whether an `exec` certainly replaced the shell. `outer`, and
   * `when` in the inner functions, say whether the shell reaches the code in question.
   */
  function run(tokens: readonly string[], scope: ShellScope, outer: Truth, current?: SourceText): boolean {
    let [at, hasLeft, hasExecuted, conditionDepth] = [0, false, false, 0];
    const take = (token: string): boolean => tokens[at] === token && ++at > 0;
    const takeUntil = (end: RegExp): readonly string[] => {
      const from = at;
      while (at < tokens.length && !end.test(tokens[at] ?? '')) at++;
      return tokens.slice(from, at++);
    };

    const list = (when: Truth): Truth => {
      let status: Truth = true;
      for (; at < tokens.length && !CLOSES.test(tokens[at] ?? '') && !limits.arePassed;) {
        if (take('\n') || take(';') || take('&')) continue;
        const [checksBefore, wasChecked] = [checks, may.beChecked];
        status = command(when);
        const firstTest = tested;
        for (let operator = tokens[at]; operator === '&&' || operator === '||'; operator = tokens[at]) {
          for (at++; take('\n'););
          // `a || b` is evaluated as `!(!a && !b)`.
          const flip = (one: Truth): Truth => (operator === '||' ? not(one) : one);
          if (firstTest && firstTest !== tested) firstTest.block.test = null;
          may.beChecked ||= checks > checksBefore;
          if (checks > checksBefore && LEAVES.test(`${operator} ${tokens[at]}`)) status = null;
          const runs: Truth = both(when, flip(status));
          status = flip(both(flip(status), flip(onStatus(operator === '&&', () => command(runs)))));
        }
        may.beChecked = wasChecked;
      }
      return status;
    };

    const command = (when: Truth): Truth => {
      limits.arePassed ||= ++depth > MAX_DEPTH || ++commands > MAX_COMMANDS;
      const status = limits.arePassed ? null : compound(when);
      depth--;
      return status;
    };

    const compound = (when: Truth): Truth => {
      if (firstRun && /^(?:if|case|while|until|for|cd|export|\w+=.*)$/.test(tokens[at] ?? '')) firstRun.test = null;
      if (take('!')) {
        const status = command(when);
        if (tested) tested.missing = !tested.missing;
        return not(status);
      }
      if (take('function') || (tokens[at + 1] === '(' && tokens[at + 2] === ')')) {
        const [name = ''] = takeUntil(/^\{$/);
        const from = at;
        // A definition runs nothing, so this call only finds the end of the function's body.
        list(false);
        functions.set(name, tokens.slice(from, at++));
      } else if (take('if')) {
        let isReached = when;
        do {
          conditionDepth++;
          const status = list(isReached);
          conditionDepth--;
          take('then');
          onStatus(true, () => list(both(isReached, status)));
          isReached = both(isReached, not(status));
        } while (take('elif'));
        if (take('else')) list(isReached);
        take('fi');
      } else if (take('case')) {
        const [subject = ''] = takeUntil(/^in$/);
        const [word = ''] = isUncertain(subject) ? [UNKNOWN] : wordsIn(subject, scope, '');
        for (let isReached = when; at < tokens.length && !limits.arePassed && !take('esac');) {
          if (take('\n') || take(';;')) continue;
          const patterns = takeUntil(/^\)$/).flatMap((one) => wordsIn(one, scope, ''));
          const fits = (one: string): boolean => one === '*' || one === word || posix.matchesGlob(word, one);
          const status = isUnknown(word) ? null : patterns.some(fits);
          list(both(isReached, status));
          isReached = both(isReached, not(status));
        }
      } else if (take('while') || take('until') || take('for')) {
        takeUntil(/^do$/);
        list(both(when, null));
        take('done');
      } else if (take('{') || take('(')) {
        const [before, isSubshell] = [directory, tokens[at - 1] === '('];
        list(isSubshell ? both(when, null) : when);
        if (take('}') || (take(')') && isSubshell)) directory = isSubshell ? before : directory;
      } else {
        const commandTokens = take('[[') ? ['test', ...takeUntil(/^\]\]$/)] : takeUntil(/^(?:&&|\|\||;;|[;&)\n])$/);
        if (tokens[at - 1] !== ']]') at--;
        return when === false || hasLeft ? null : simple(commandTokens, when);
      }
      return null;
    };

    const simple = (commandTokens: readonly string[], when: Truth): Truth => {
      // Drop redirections to descriptors and devices, and the options that choose a user.
      const plain = commandTokens
        .join('\0')
        .replaceAll(/\0[\d&]?>+&?\0(?:\d|\/dev\/\w+)(?=\0|$)/g, '')
        .replaceAll(AS_USER, '')
        .split('\0');

      const [isFileTest, negated, flag, name = '', below] =
        (when && !maySkip() && FILE_TEST.exec(plain.join(' '))) || [];
      // The file test is kept only if its path comes from a declared variable. A test that looked in the wrong place
      // would set the data up a second time.
      const value = directory === start ? (declared.get(name) ?? '') : '';
      const test = value.startsWith('/') ? `test ${flag} "\${${name}:?}${below}"` : null;
      tested = isFileTest ? { missing: negated !== undefined, block: { test, variable: [name, value] } } : undefined;

      const isTest = /^(?:test|\[)$/.test(plain[0] ?? '');
      const words = plain.flatMap((one) => wordsIn(one, scope, isTest ? '' : UNKNOWN));
      if (words.length > MAX_WORDS) return call([UNKNOWN], when, 'piped');
      if (isTest) return isUncertain(plain.join(' ')) ? null : holds(words.slice(1, plain[0] === '[' ? -1 : undefined));
      const isPiped = plain.some((one) => /^(?:\||[\d&]?[<>]+&?)$/.test(one));
      return call(words, when, isPiped ? 'piped' : tokens[at] === '&' ? 'background' : 'waits');
    };

    const assign = (words: readonly string[], when: Truth, exports: boolean): void => {
      for (const [, name = '', value = scope.values.get(name)] of words.map(
        (one) => /^(\w+)(?:=(.*))?$/s.exec(one) ?? [],
      )) {
        if (value === undefined) continue;
        scope.values.set(name, when || value === scope.values.get(name) ? value : UNKNOWN);
        if (exports || exported.has(name)) exported.set(name, scope.values.get(name) ?? value);
      }
    };

    const call = (words: readonly string[], when: Truth, how: ShellCall['how']): Truth => {
      const first = words.findIndex((word) => !/^\w+=/.test(word));
      const [set, [program = '', ...rest]] = first === -1 ? [words, []] : [words.slice(0, first), words.slice(first)];
      const name = posix.basename(program);
      const [wrapper, user] = WRAPPER.exec(name) ?? [];
      const commandFlag = /^(?:(?:ba|a|da)?sh|su|runuser|litestream)$/.test(name)
        ? rest.findIndex((one) => /^-\w?c$|^-exec$/.test(one))
        : -1;
      const text = name === 'eval' ? rest.join(' ') : commandFlag === -1 ? undefined : rest[commandFlag + 1];
      const isSourced = program === '.' || name === 'source';
      const [path = '', ...args] = isSourced || /^(?:ba|a|da)?sh$/.test(name) ? operands(rest) : [program, ...rest];
      const file = fileBehind(facts, path);
      const body = functions.get(program);
      // If a script runs its own arguments, as with `exec "$@"`, the call belongs to the line and not to the script.
      const script = scope.args.join() === [program, ...rest].join() ? undefined : current;

      // After an unknown file is sourced or an unknown text is evaluated, any variable may have any value.
      may.haveAnyValue ||= isSourced
        ? file === undefined && !SETS_PATHS.test(path)
        : /^(?:eval|export)$/.test(name) && rest.includes(UNKNOWN);
      if (name === 'read') for (const one of rest) if (/^[a-z_]\w*$/i.test(one)) scope.values.set(one, UNKNOWN);

      if (first === -1 || /^(?:export|local|readonly|declare)$/.test(name))
        assign([...set, ...rest], when, name === 'export');
      else if (wrapper !== undefined) {
        const inner = operands(operands(rest).slice(user === undefined ? 0 : 1));
        return call([...set, ...inner], when, name === 'exec' && how === 'waits' && inner.length > 0 ? 'exec' : how);
      } else if (name === 'cd') directory = when ? posix.resolve(directory, rest[0] ?? '.') : directory;
      else if (name === 'shift') scope.args = when ? scope.args.slice(Number(rest[0] ?? 1)) : [UNKNOWN];
      else if (name === 'set') scope.args = rest[0] !== '--' ? scope.args : when ? rest.slice(1) : [UNKNOWN];
      else if (name === 'exit' || name === 'return') {
        // A failing exit is assumed to be about a missing variable, which the operator will supply. It is ignored.
        if (name === 'exit' && (rest[0] ?? '0') !== '0') return true;
        may[name === 'exit' ? 'haveExited' : 'haveReturned'] = true;
        hasLeft ||= when === true;
        if (firstRun) firstRun.test = null;
      } else if (name === 'true' || name === 'false') return name === 'true';
      else if (how === 'waits' || how === 'exec' ? (body ?? text ?? (file && isShell(file))) : false) {
        // A function, a command string or a shell script is followed. Inline code shares the caller's variables.
        const [before, isInline] = [directory, body !== undefined || isSourced || name === 'eval'];
        const inner = { values: isInline ? scope.values : new Map(scope.values), args: body ? rest : args };
        const source = body === undefined && text === undefined ? file : undefined;
        if (name === 'litestream')
          calls.push({ words: [name, rest[0] ?? ''], directory, script, isCertain: false, how: 'piped' });
        if (source !== undefined) scripts.add(source);
        if (source !== undefined && !isInline) inner.values.set('0', path.includes('/') ? path : `./${path}`);
        const exportTokens = tokensOf(
          set.length === 0 ? '' : `export ${set.map((one) => one.replace(/=(.*)/, "='$1'")).join(' ')}\n`,
        );
        const { haveReturned, haveExited } = may;
        const replaces = run(
          [...exportTokens, ...(body ?? tokensOf(text ?? source?.text ?? ''))],
          inner,
          when,
          source ?? script,
        );
        hasExecuted ||= when === true && (how === 'exec' || (isInline && replaces));
        may.haveReturned = haveReturned;
        if (!isInline) [directory, may.haveExited] = [before, haveExited];
        if (!migrates(words.join(' '))) checks++;
      } else if (SILENT.test(name) || isSourced) {
        if (firstRun && how === 'piped') calls.push({ words, directory, script, isCertain: false, how, firstRun });
      } else if (!HOUSEKEEPING.test([name, ...rest].join(' '))) {
        calls.push({ words, directory, script, isCertain: when === true, maySkip: maySkip(), how, firstRun });
        if (!PREPARES.test(name) && !migrates(words.join(' '))) checks++;
        hasExecuted ||= how === 'exec' && when === true;
      }

      may.haveExited ||= how === 'exec';
      hasLeft ||= hasExecuted;
      // A command is assumed to succeed, unless it is in a condition, is piped, or looks something up.
      return conditionDepth > 0 || how === 'piped' || /^(?:grep|command|which|id|type)$/.test(name) ? null : true;
    };

    for (; at < tokens.length && !limits.arePassed; at++) list(outer);
    return hasExecuted;
  }

  run(tokensOf(line), { values, args: [] }, true);
  return { calls: limits.arePassed ? [] : calls, scripts: [...scripts], exported };
}

/** The words after the leading options. */
const operands = (words: readonly string[]): readonly string[] =>
  words.slice([...words, ''].findIndex((word) => !word.startsWith('-')));
