export const PAGES: readonly string[];
export function contents(): readonly { title: string; entries: readonly { text: string; page: string }[] }[];
export function anchorOf(title: string): string;
export function linkFault(page: string, href: string): string | null;
export function isForward(page: string): boolean;
export function wordCounts(): { readonly users: number; readonly toProduction: number };
