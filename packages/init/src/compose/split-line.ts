const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' };

/**
 * Splits a command as Compose does, by the rules of mattn/go-shellwords. Unlike a shell, it expands nothing, drops the
 * backslash of any pair within double quotes, and ignores all after the first operator. Throws for an open quote.
 */
export function splitLine(line: string): readonly string[] {
  const words: string[] = [];
  let word: string | null = null;
  let closing: string | null = null;
  for (let at = 0; at < line.length; at += 1) {
    const character = line.charAt(at);
    if (closing === null && ';&|<>'.includes(character)) {
      // The 2 of `2>file` belongs to the operator.
      if (character === '>' && Number.isInteger(Number(word))) word = null;
      break;
    }
    if (closing === null && character.trim() === '') {
      if (word !== null) words.push(word);
      word = null;
      continue;
    }
    word ??= '';
    if (character === '\\' && closing !== "'") {
      at += 1;
      word += ESCAPES[line.charAt(at)] ?? line.charAt(at);
    } else if (character === closing || (closing === null && '"\'`('.includes(character))) {
      closing = character === closing ? null : character.replace('(', ')');
      if (character !== '"' && character !== "'") word += character;
    } else word += character;
  }
  if (closing !== null) throw new Error(`a command lacks its closing ${closing}`);
  return word === null ? words : [...words, word];
}
