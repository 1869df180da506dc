/** Reads a response with one JSON value in each line. Returns `cut` if the connection broke off. */
export async function readJsonLines(response: Response, take: (values: unknown[]) => void): Promise<'whole' | 'cut'> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const chunk = await reader?.read().catch(() => null);
    if (chunk?.value === undefined) return chunk ? 'whole' : 'cut';
    const texts = (rest + chunk.value).split('\n');
    rest = texts.pop() ?? '';
    take(texts.map((text): unknown => JSON.parse(text)));
  }
}
