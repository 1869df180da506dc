// Reads the level and the request from one line of a program's output. Pure.
import { stripVTControlCharacters } from 'node:util';

export interface RequestInLine {
  readonly method: string;
  /** The request's path, including its query. */
  readonly path: string;
  readonly status: number;
}

export interface ParsedLine {
  /** The line's beginning, without colours. */
  readonly text: string;
  /** The log level, or `null` if the line states none. */
  readonly level: 'error' | 'warning' | 'other' | null;
  readonly request: RequestInLine | null;
}

type Fields = ReadonlyMap<string, string>;

/** Only this many characters of a line are matched, which bounds the time that the patterns take. */
const [TEXT_CHARACTERS, HEAD_CHARACTERS] = [1_000, 160];

const ERRORS = 'error|erro|eror|err|fatal|fata|ftl|critical|crit|panic|severe|emergency|emerg|alert|fail';
const WARNINGS = 'warning|warn|wrn';
const LEVELS = `${ERRORS}|${WARNINGS}|info|inf|notice|note|log|debug|dbg|dbug|trace|verbose`;
/** The numeric levels are those of the loggers pino and Bunyan. */
const IS_ERROR = new RegExp(`^(?:${ERRORS}|dpanic|[efc]|50|60)$`, 'i');
const IS_WARNING = new RegExp(`^(?:${WARNINGS}|w|40)$`, 'i');
/** The places where text formats put a level. The word "error" in a sentence is none of them. */
const LEVEL_PLACES = [
  new RegExp(String.raw`(?<![\w/=?&"'-])(${LEVELS.toUpperCase()})(?![\w/=.-])`),
  new RegExp(String.raw`[[<(\t|](?:\w*:)? ?(${LEVELS}) *[\]>)\t|]`, 'i'),
  new RegExp(String.raw`(?:^|[\d\]]Z? +|PHP )(?:(?:fatal|parse) )?(${LEVELS})(?:\[\w+\])?:`, 'i'),
  new RegExp(String.raw`(?:^npm|:\d\d(?:[.,]\d+)?Z?) +(${LEVELS}) `),
  /^([IWEF])\d{4} \d\d:/,
  / \[([TDIWEFC])\] /,
];
const EXCEPTIONS = [
  /^\W{0,4}(?:Uncaught )?[\w.$:\\]*(?:Error|Exception)(?:: | \[\w+\]:| \(|:?$)/,
  /^(?:Traceback \(most recent|Exception in thread |Unhandled (?:exception|rejection)|Segmentation fault|\*\* \()/i,
  /^thread '[^']*' (?:\(\d+\) )?panicked at |^\S+\.rb:\d+:in |http: panic serving |^Completed 5\d\d /,
];

const METHOD = '(?<method>GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)';
const STATUS = String.raw`(?<status>[1-5]\d\d)`;
const REQUEST = new RegExp(String.raw`\b${METHOD}[ |]+"?(?:https?://[^/\s]+)?(?<path>/[^\s"]*)(?: HTTP/[\d.]+)?`);
/** Matches a status after the path. A number with a unit is skipped, because it is a duration or a size. */
const STATUS_AFTER = new RegExp(
  String.raw`^"?(?: (?:for|from) \S+)?[\s\-=>|:,([]+(?:status[=:] ?)?${STATUS}(?![\w.]| ?[mµn]s\b| bytes)`,
);
/** Matches a status before the request. Gin and Fiber write columns, and PHP's server writes `[200]:`. */
const STATUS_BEFORE = new RegExp(String.raw`(?:\| +|\[)${STATUS}(?: +\||\]: $)`);
const PAIR = /(?:^|\s)([\w.@]+)=(?:"((?:[^"\\]|\\.)*)"|(\S*))/g;

const KEYS = {
  level: ['level_name', 'levelname', 'level', 'severity', 'lvl', 'loglevel', 'log.level', '@level', '@l', 'at', 's'],
  method: ['method', 'req.method', 'request.method', 'http.method', 'request_method', 'requestmethod'],
  path: ['uri', 'url', 'path', 'req.url', 'request.uri', 'http.path', 'request_uri', 'requestpath'],
  status: ['status', 'statuscode', 'status_code', 'res.statuscode', 'response.status', 'http.status_code'],
  message: ['msg', 'message'],
};

export function parseLine(line: string): ParsedLine {
  const text = stripVTControlCharacters(line.slice(0, TEXT_CHARACTERS)).trimEnd();
  const json = text.startsWith('{') ? jsonFields(line) : null;
  if (json !== null) return { text, level: levelOf(field(json, 'level')), request: requestInFields(json) };

  const isLogfmt = /^[\w.@]+=/.test(text);
  const request = isLogfmt ? null : REQUEST.exec(text);
  // Look for the level only before the method. A visitor chooses what follows: the path, referrer and user agent.
  const beforeRequest = text.slice(0, request?.index);
  const pairs = logfmtFields(beforeRequest);
  const level =
    levelOf(field(pairs, 'level')) ?? (isLogfmt ? null : levelInText(beforeRequest.slice(0, HEAD_CHARACTERS)));
  return { text, level, request: request === null ? requestInFields(pairs) : withStatus(request) };
}

function levelOf(word: string | undefined): ParsedLine['level'] {
  if (word === undefined) return null;
  if (IS_ERROR.test(word)) return 'error';
  return IS_WARNING.test(word) ? 'warning' : 'other';
}

/** The first level counts, because a message may quote another. */
function levelInText(head: string): ParsedLine['level'] {
  if (EXCEPTIONS.some((pattern) => pattern.test(head))) return 'error';
  const matches = LEVEL_PLACES.map((pattern) => pattern.exec(head)).filter((match) => match !== null);
  return levelOf(matches.toSorted((a, b) => a.index - b.index)[0]?.[1]);
}

function withStatus({ 0: matched, index, input, groups: { method = '', path = '' } = {} }: RegExpExecArray) {
  const statusMatch =
    STATUS_AFTER.exec(input.slice(index + matched.length)) ?? STATUS_BEFORE.exec(input.slice(0, index));
  return statusMatch === null ? null : { method, path, status: Number(statusMatch[1]) };
}

function requestInFields(fields: Fields): RequestInLine | null {
  const [method, path, status] = [field(fields, 'method'), field(fields, 'path'), Number(field(fields, 'status'))];
  if (method !== undefined && path !== undefined && status > 0) return { method, path, status };
  const inMessage = REQUEST.exec(field(fields, 'message')?.slice(0, TEXT_CHARACTERS) ?? '');
  return inMessage && withStatus(inMessage);
}

const field = (fields: Fields, name: keyof typeof KEYS): string | undefined =>
  fields.get(KEYS[name].find((key) => fields.has(key)) ?? name);

function logfmtFields(text: string): Fields {
  const pairs = text.includes('=') ? [...text.matchAll(PAIR)] : [];
  // The first of two equal keys counts.
  return new Map(pairs.toReversed().map(([, key = '', quoted, bare = '']) => [key.toLowerCase(), quoted ?? bare]));
}

/** The strings and numbers of an object and of its direct children; `null` if the line is not JSON. */
function jsonFields(line: string): Fields | null {
  const fields = new Map<string, string>();
  function add(object: object, prefix: string): void {
    for (const [key, value] of Object.entries(object) as [string, unknown][]) {
      if (typeof value === 'string' || typeof value === 'number') fields.set((prefix + key).toLowerCase(), `${value}`);
      else if (prefix === '' && typeof value === 'object' && value !== null) add(value, `${key}.`);
    }
  }
  try {
    add(JSON.parse(line) as object, '');
    return fields;
  } catch {
    return null;
  }
}
