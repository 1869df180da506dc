/** The name of Idunn's own target, which every fleet has beside its services. */
export const OBSERVER = 'observer';
