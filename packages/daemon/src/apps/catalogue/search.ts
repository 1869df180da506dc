// Finds the apps for a query. Pure.
import type { CatalogueApp } from '@idunn/schemas';

/** "Uptime Kuma" must find `uptime-kuma`, and "uptimekuma" too. */
const lettersOf = (text: string): string => text.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '');

/** The apps that have every word. A match in the name comes before one in a tag, and that before the description. */
export function searchApps(
  apps: readonly CatalogueApp[],
  { search = '', category }: { readonly search?: string | undefined; readonly category?: string | undefined },
): CatalogueApp[] {
  const words = search.split(/[\s/]+/).flatMap((word) => lettersOf(word) || []);
  const whole = words.join('');
  const rankOf = ({ name, catalogue, tags, category: own, description }: CatalogueApp): number => {
    const letters = lettersOf(name);
    const labels = [name, catalogue, own ?? '', ...tags].map(lettersOf).join(' ');
    const hasWords = (text: string): boolean => words.every((word) => text.includes(word));
    const texts = `${labels} ${description.split(' ').map(lettersOf).join(' ')}`;
    return [letters === whole, letters.startsWith(whole), hasWords(letters), hasWords(labels), hasWords(texts)].indexOf(
      true,
    );
  };
  return apps
    .filter((app) => !category || app.category === category.toLowerCase())
    .map((app) => ({ app, rank: rankOf(app) }))
    .filter(({ rank }) => rank >= 0)
    .toSorted((one, other) => one.rank - other.rank)
    .map(({ app }) => app);
}
