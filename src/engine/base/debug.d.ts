/** The package has no types of its own. These are the parts that the lab uses. */
declare module 'debug' {
  const createDebug: {
    (namespace: string): ((text: string) => void) & { enabled: boolean; useColors: boolean }
    /** the pattern of the channels that are on */
    namespaces?: string | null
    enable(namespaces: string): void
  }
  export default createDebug
}
