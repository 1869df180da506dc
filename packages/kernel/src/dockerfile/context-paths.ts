import { type Instruction, jsonWords } from './instructions.ts';

/** The path patterns that one instruction reads from the build's context. */
export function contextPathsRead({ keyword, flags, text }: Instruction): readonly string[] {
  if (keyword === 'COPY' || keyword === 'ADD') {
    return flags.some(({ name }) => name === 'from') ? [] : (jsonWords(text) ?? text.trim().split(/\s+/)).slice(0, -1);
  }
  return flags.flatMap(({ name, value }) => {
    if (name !== 'mount') return [];
    const options = new Map(value.split(',').map((option) => [option.split('=')[0], option.split('=')[1]]));
    const isOfContext = (options.get('type') ?? 'bind') === 'bind' && !options.has('from');
    return isOfContext ? (options.get('source') ?? options.get('src') ?? '.') : [];
  });
}
