import { Children, type ComponentProps, type ReactNode } from 'react'

interface Props extends ComponentProps<'table'> {
  /** the header of each column */
  heads: readonly ReactNode[]
}

/** A table with a header row. Its children are the rows of the body. */
export const HeadedTable = ({ heads, children, ...rest }: Props) => (
  <table {...rest}>
    <thead>
      <tr>
        {Children.map(heads, (head) => (
          <th scope="col">{head}</th>
        ))}
      </tr>
    </thead>
    <tbody>{children}</tbody>
  </table>
)
