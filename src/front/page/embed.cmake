# Writes a C file that holds the page: each file as it is and by gzip, its type, and a sum of its bytes.
#
# usage: cmake -DPAGE=<src/front/page> -DOUT=<file.c> -P embed.cmake
set(type_html "text/html; charset=utf-8")
set(type_css "text/css; charset=utf-8")
set(type_js "text/javascript; charset=utf-8")
set(type_svg "image/svg+xml")
set(type_txt "text/plain; charset=utf-8")

file(GLOB_RECURSE names RELATIVE ${PAGE} ${PAGE}/*.html ${PAGE}/*.css ${PAGE}/*.js ${PAGE}/*.svg
     ${PAGE}/*.txt)
list(SORT names)

# A browser asks for all modules of the first view at once, and not only when it has read who imports them.
set(modules ${names})
list(FILTER modules INCLUDE REGEX "\\.js$")
list(FILTER modules EXCLUDE REGEX "^(cluster|keys)/|^start|uplot|live-worker")
list(TRANSFORM modules REPLACE "(.+)" "<link rel=\"modulepreload\" href=\"page/\\1\">")
list(JOIN modules "\n" modules)
file(READ ${PAGE}/index.html index)
string(REPLACE "<!-- modules -->" "${modules}" index "${index}")
file(WRITE ${OUT}.index.html "${index}")

set(symbols "")
set(entries "")
set(number 0)
foreach(name ${names})
  get_filename_component(ending ${name} LAST_EXT)
  string(SUBSTRING ${ending} 1 -1 ending)
  set(plain ${PAGE}/${name})
  if(name STREQUAL "index.html")
    set(plain ${OUT}.index.html)
  endif()
  set(packed ${OUT}.${number}.gz)
  execute_process(COMMAND gzip -9 -n -c ${plain} OUTPUT_FILE ${packed} COMMAND_ERROR_IS_FATAL ANY)
  file(SIZE ${plain} plain_bytes)
  file(SIZE ${packed} packed_bytes)
  file(SHA256 ${plain} sum)
  string(SUBSTRING ${sum} 0 15 sum)
  string(APPEND symbols "        \"page_plain_${number}:\\n.incbin \\\"${plain}\\\"\\n\"\n"
                        "        \"page_packed_${number}:\\n.incbin \\\"${packed}\\\"\\n\"\n")
  string(APPEND externs "extern const uint8_t page_plain_${number}[], page_packed_${number}[];\n")
  string(APPEND entries "    {\"${name}\", \"${type_${ending}}\", {page_plain_${number}, ${plain_bytes}},\n"
                        "     {page_packed_${number}, ${packed_bytes}}, UINT64_C(0x1${sum})},\n")
  math(EXPR number "${number} + 1")
endforeach()
file(WRITE ${OUT} "// Made by src/front/page/embed.cmake.\n#include \"front/http/admin/page.h\"\n\n"
  "__asm__(\".section .rodata\\n\"\n${symbols}        \".previous\\n\");\n\n${externs}\n"
  "const struct page_file page_files[] = {\n${entries}};\nconst size_t page_files_count = ${number};\n")
