export const PAGES: readonly string[];
export function contents(): readonly { title: string; entries: readonly { text: string; page: string }[] }[];
export function anchorOf(title: string): string;
export function linkFault(page: string, href: string): string | null;
export function copyManual(directory: string): void;
