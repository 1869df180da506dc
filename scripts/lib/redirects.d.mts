export const REDIRECTS: Readonly<Record<string, string>>;
export function writeHtmlRedirects(docs: string): void;
