/** Idunn's apple, in two halves: the live version and its copy. */
export const Mark = ({ size = 26 }: { readonly size?: number }) => (
  <svg width={size} height={size} viewBox="0 0 32 32" aria-hidden="true">
    <path fill="#e8960c" d="M15.2 10C9 6.5 3 10 3 17c0 7.5 6 15.5 12.2 13z" />
    <path fill="#f7c548" d="M16.8 10C23 6.5 29 10 29 17c0 7.5-6 15.5-12.2 13z" />
    <path fill="#2a9d6a" d="M16 8c0-4.5 2.8-7 7.5-7 0 4.5-2.8 7-7.5 7z" />
  </svg>
);
