#include "app/annotations/cli/annotate_commands.h"

#include "app/annotations/cli/annotation_view.h"
#include "app/annotations/cli/annotations.h"

#include <stdlib.h>

static void write_annotation(struct menu *menu)
{
    struct errmsg detail = {0};
    json_t *annotation = NULL;
    char *channel = menu_ask(menu, "Channel: ");
    char *link = channel != NULL ? menu_ask(menu, "Link: ") : NULL;
    char *text = link != NULL ? menu_ask(menu, "Text: ") : NULL;
    char *rating = text != NULL ? menu_ask(menu, "Rating (0 to 5, or empty for none): ") : NULL;
    struct annotation_words words = {.channel = channel, .link = link, .text = text};
    if (rating != NULL && rating[0] != '\0')
        words.rating = rating;
    if (rating != NULL &&
        menu_is_good(menu,
                     annotations_add(&menu_session(menu)->client, &words, &annotation, &detail),
                     &detail))
        annotation_view_print(&menu_session(menu)->output, annotation, false);
    json_decref(annotation);
    free(rating);
    free(text);
    free(link);
    free(channel);
}

static void read_annotations(struct menu *menu)
{
    struct errmsg detail = {0};
    struct buf path;
    json_t *page = NULL;
    char *link = menu_ask(menu, "Link (empty for all): ");
    if (link == NULL)
        return;
    annotations_path_begin(&path, "/v1/annotations");
    annotations_path_argument(&path, "link", link[0] != '\0' ? link : NULL);
    const char *text = annotations_path_end(&path, &detail);
    if (menu_is_good(menu,
                     text != NULL
                         ? annotations_page(&menu_session(menu)->client, text, &page, &detail)
                         : ERR_TOO_LARGE,
                     &detail)) {
        const json_t *items = json_object_get(page, "annotations");
        for (size_t i = 0; i < json_array_size(items); i++)
            annotation_view_print(&menu_session(menu)->output, json_array_get(items, i), false);
        printf("%zu annotations.\n", json_array_size(items));
    }
    json_decref(page);
    buf_release(&path);
    free(link);
}

const struct menu_choice annotate_choices[ANNOTATE_CHOICES] = {
    {"Annotate a link", write_annotation},
    {"Read annotations", read_annotations},
};
