/** The build makes a script of such a module, with all that it imports. */
declare module '*?text' {
  const script: string
  export default script
}
