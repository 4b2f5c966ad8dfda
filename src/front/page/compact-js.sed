# Removes from a JavaScript module what browsers do not need. Every line keeps its number, so that stack traces match the
# source.

# Comments, type casts, indentation, and the spaces around an arrow.
s#^ *(//.*|/\*\*|/\*\* .*\*/|\* .*|\*/)?$##
s#/\*\* @type [^*]*\*/ ##g
s#^ +##
s#\) => #)=>#g

# Markup in a template stays as it is.
/^[<$]/b

# Spaces around punctuation, in lines of code that have no template, no regular expression, and no string other than
# a word or a path.
/^([^"'`/$]|"[-A-Za-z0-9_./]*")*[;{]$/s# ?([=,?:&|(){}<>*"]) ?#\1#g

# Spaces at the start and at the end of any other statement.
s#^((export )?(const|let) [A-Za-z0-9_]+) = #\1=#
s#\) \{$#){#
