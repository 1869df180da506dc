// Splits a Dockerfile into its instructions. The syntax is that of https://docs.docker.com/reference/dockerfile/.

export interface Heredoc {
  readonly name: string;
  /** Includes the final newline. */
  readonly body: string;
  /** Whether the delimiter is unquoted, so that variables in the body are expanded. */
  readonly expands: boolean;
}

export interface Instruction {
  /** The instruction's first line, counted from 1. */
  readonly line: number;
  /** In upper case. */
  readonly keyword: string;
  /** Each `--name=value` before the text; the value of `--name` alone is empty. */
  readonly flags: readonly { readonly name: string; readonly value: string }[];
  /** The rest, with continuation lines joined. */
  readonly text: string;
  readonly heredocs: readonly Heredoc[];
}

export class DockerfileFault extends Error {
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

const KEYWORDS = new Set([
  'ADD',
  'ARG',
  'CMD',
  'COPY',
  'ENTRYPOINT',
  'ENV',
  'EXPOSE',
  'FROM',
  'HEALTHCHECK',
  'LABEL',
  'MAINTAINER',
  'ONBUILD',
  'RUN',
  'SHELL',
  'STOPSIGNAL',
  'USER',
  'VOLUME',
  'WORKDIR',
]);
const DIRECTIVE = /^#\s*(syntax|escape|check)\s*=\s*(.*?)\s*$/i;
/** Quoted text and arithmetic are matched first, so that a `<<` in them is skipped. */
const HEREDOC = /"(?:[^"\\]|\\.)*"|'[^']*'|\$\(\(.*?\)\)|(?<=^|\s)\d*<<(-?)\s*(["']?)([\w.-]+)\2(?=\s|$)/g;
const isSkipped = (line: string): boolean => /^\s*(?:#|$)/.test(line);

export interface ParsedDockerfile {
  readonly escape: '\\' | '`';
  /** The image that `# syntax=` names. */
  readonly syntax: string | null;
  readonly instructions: readonly Instruction[];
}

/** Throws a `DockerfileFault`. */
export function parseInstructions(source: string): ParsedDockerfile {
  const lines = source.replace(/^\uFEFF/, '').split(/\r*\n/);
  const directives = new Map<string, string>();
  for (const line of lines) {
    const [, name, value = ''] = DIRECTIVE.exec(line) ?? [];
    if (name === undefined) break;
    directives.set(name.toLowerCase(), value);
  }

  const escapeCharacter = directives.get('escape') === '`' ? '`' : '\\';
  const instructions: Instruction[] = [];
  for (let at = 0; at < lines.length;) {
    const line = at + 1;
    let joined = lines[at++] ?? '';
    if (isSkipped(joined)) continue;
    while (joined.trimEnd().endsWith(escapeCharacter)) {
      while (at < lines.length && isSkipped(lines[at] ?? '')) at += 1;
      joined = joined.trimEnd().slice(0, -1) + (lines[at++] ?? '');
    }
    const head = split(joined.trim(), line);

    const heredocs: Heredoc[] = [];
    const takesHeredocs = ['RUN', 'COPY', 'ADD'].includes(head.keyword) && jsonWords(head.text) === null;
    for (const [, dash, quote, name] of takesHeredocs ? head.text.matchAll(HEREDOC) : []) {
      if (name === undefined) continue;
      const rest = lines.slice(at).map((text) => (dash === '' ? text : text.replace(/^\t+/, '')));
      const end = rest.indexOf(name);
      if (end === -1) throw new DockerfileFault(line, `no line ${name} ends the here-document`);
      heredocs.push({ name, body: [...rest.slice(0, end), ''].join('\n'), expands: quote === '' });
      at += end + 1;
    }
    instructions.push({ ...head, line, heredocs });
  }
  return { escape: escapeCharacter, syntax: directives.get('syntax') ?? null, instructions };
}

function split(joined: string, line: number): Pick<Instruction, 'keyword' | 'flags' | 'text'> {
  const [, word = '', flags = '', text = ''] = /^(\S*)((?:\s+--(?:[^\s"]|"[^"]*")+)*)\s*(.*)$/s.exec(joined) ?? [];
  const keyword = word.toUpperCase();
  if (!KEYWORDS.has(keyword)) throw new DockerfileFault(line, `${word.slice(0, 40)} is no instruction`);
  const flagMatches = [...flags.matchAll(/--([^\s=]+)=?((?:[^\s"]|"[^"]*")*)/g)];
  return { keyword, flags: flagMatches.map(([, name = '', value = '']) => ({ name, value })), text };
}

/** The words of the form `["a", "b"]`; `null` for any other text. */
export function jsonWords(text: string): readonly string[] | null {
  try {
    const words: unknown = JSON.parse(text);
    return Array.isArray(words) && words.every((word) => typeof word === 'string') ? words : null;
  } catch {
    return null;
  }
}
